/**
 * Detects which value of the `teams` setting was last applied to Vault. The value is inferred from the policies of
 * Airflow's roles, or read from a team's catalog (its entry list in Vault).
 */
import { parseRecord } from '../../base/json/record.ts'
import { catalogPath, type Hub, layoutPolicies } from '../../hub/index.ts'
import { readPolicy, readSecret, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from './unreadable.ts'

const LAYOUTS = ['together', 'moving', 'apart'] as const

type Layout = (typeof LAYOUTS)[number]

/**
 * Infers the applied `teams` setting from the policies in Vault. Returns undefined if nothing has been applied yet, or
 * if the token may not read the policies.
 */
export async function readLayout(client: VaultClient, hub: Hub, signal?: AbortSignal): Promise<Layout | undefined> {
  const read = await unlessDenied(() =>
    Promise.all(layoutPolicies(hub).map((name) => readPolicy(client, name, signal))),
  )
  if (read === 'hidden') return undefined
  const [common, shared] = read
  if (shared !== undefined) return common === undefined ? 'apart' : 'moving'
  return common === undefined ? undefined : 'together'
}

/**
 * Reads the applied `teams` setting from a team's catalog (its entry list in Vault). The team's pipeline can write the
 * catalog, and so could forge the setting. Never use the result for a decision that affects anyone outside that team.
 */
export async function readPublishedLayout(
  client: VaultClient,
  hub: Hub,
  team: string,
  signal?: AbortSignal,
): Promise<Layout | undefined> {
  const read = await unlessDenied(() => readSecret(client, hub.vault.mount, catalogPath(hub.name, team), { signal }))
  if (read === 'hidden' || read.kind !== 'found') return undefined
  const { json } = read.data.reveal()
  const teams = typeof json === 'string' ? parseRecord(json)?.['teams'] : undefined
  return LAYOUTS.find((one) => one === teams)
}
