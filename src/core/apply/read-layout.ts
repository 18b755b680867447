/** Finds out which value of `teams` was last applied to a Vault. The policies of Airflow's roles show it, and so do the catalogs. */
import { parseRecord } from '../../base/json/record.ts'
import { catalogPath, type Hub, layoutPolicies } from '../../hub/index.ts'
import { readPolicy, readSecret, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from './unreadable.ts'

const LAYOUTS = ['together', 'moving', 'apart'] as const

type Layout = (typeof LAYOUTS)[number]

/** Undefined when nothing was applied yet, or the token may not see it. */
export async function readLayout(client: VaultClient, hub: Hub, signal?: AbortSignal): Promise<Layout | undefined> {
  const read = await unlessDenied(() =>
    Promise.all(layoutPolicies(hub).map((name) => readPolicy(client, name, signal))),
  )
  if (read === 'hidden') return undefined
  const [common, shared] = read
  if (shared !== undefined) return common === undefined ? 'apart' : 'moving'
  return common === undefined ? undefined : 'together'
}

/** The same by a team's catalog. The team's pipeline can write that, so use it only for the team's own people. */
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
