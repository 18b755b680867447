/** Checks whether syncing a row from Airflow's database would revert a secret in Vault to an earlier value. */
import type { RevertedField } from '../../core/plan/index.ts'
import { readReturns, RevokedValues } from '../../core/replaced/index.ts'
import { fieldsOf, type Hub } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import type { RowWrite } from './model/follow.ts'

/**
 * Checks whether syncing the row would revert a secret to an earlier value, and returns the reasons. The list of
 * revoked values is reread on every call, because it can change during the months that sync runs.
 * @throws {CommandError | VaultError}
 */
export async function revertReasonsOfRow(
  vault: { readonly hub: Hub; readonly client: VaultClient; readonly signal: AbortSignal },
  { address, path, version, present, row }: RowWrite,
): Promise<RevertedField['reason'][]> {
  const kind = address.startsWith('connection:') ? 'connection' : 'variable'
  const entry = { kind, id: address.slice(kind.length + 1), project: row.project } as const
  const returns = await readReturns(kvMount(vault.client, vault.hub.vault.mount, { signal: vault.signal }), {
    entry,
    path,
    version,
    present: present && fieldsOf(entry, present),
    after: fieldsOf(entry, row.data),
    revoked: [new RevokedValues(vault)],
  })
  return returns.map(({ reason }) => reason)
}
