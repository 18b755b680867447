/** Parses a `kind:id` string, such as `connection:warehouse`. Pure. */
import { checkConnectionId, checkVariableKey } from '../../airflow/index.ts'
import type { ObjectKind } from '../../hub/index.ts'

/**
 * Splits a `kind:id` string, such as `connection:warehouse`. Returns undefined if Vault or Airflow would reject the ID.
 * The code that selects the entries to sync reports such IDs.
 */
export function objectOfAddress(address: string): { readonly kind: ObjectKind; readonly id: string } | undefined {
  const at = address.indexOf(':')
  const id = address.slice(at + 1)
  const kind = address.slice(0, at)
  if (kind !== 'connection' && kind !== 'variable') return undefined
  const finding = kind === 'connection' ? checkConnectionId(id) : checkVariableKey(id)
  return finding?.severity === 'error' ? undefined : { kind, id }
}
