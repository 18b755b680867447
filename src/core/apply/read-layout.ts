/** Finds out which value of `teams` was last applied to a Vault. The policies of Airflow's roles show it. */
import { type Hub, layoutPolicies } from '../../hub/index.ts'
import { readPolicy, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from './unreadable.ts'

/** Undefined when nothing was applied yet, or the token may not see it. */
export async function readLayout(
  client: VaultClient,
  hub: Hub,
  signal: AbortSignal,
): Promise<'together' | 'moving' | 'apart' | undefined> {
  const read = await unlessDenied(() =>
    Promise.all(layoutPolicies(hub).map((name) => readPolicy(client, name, signal))),
  )
  if (read === 'hidden') return undefined
  const [common, shared] = read
  if (shared !== undefined) return common === undefined ? 'apart' : 'moving'
  return common === undefined ? undefined : 'together'
}
