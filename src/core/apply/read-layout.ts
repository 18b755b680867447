/**
 * Detects which value of `teams` was last applied to a Vault, from the policies of Airflow's roles or from the
 * catalogs.
 */
import { parseRecord } from '../../base/json/record.ts'
import { catalogPath, type Hub, layoutPolicies } from '../../hub/index.ts'
import { readPolicy, readSecret, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from './unreadable.ts'

const LAYOUTS = ['together', 'moving', 'apart'] as const

type Layout = (typeof LAYOUTS)[number]

/**
 * Detects the layout from the policies. Returns undefined if nothing has been applied yet, or the token may not read
 * them.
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
 * Reads the applied value of `teams` from a team's catalog. The team's pipeline could forge the catalog, so use the
 * result only for that team's own users.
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
