/** Parses a `kind:id` string, such as `connection:warehouse`. Pure. */
import { checkConnectionId, checkVariableKey } from '../../airflow/index.ts'
import type { ObjectKind } from '../../hub/index.ts'

/**
 * Splits a `kind:id` string. Returns undefined if the ID is not valid in a Vault path or in Airflow. Invalid IDs are
 * reported separately, when entries are selected.
 */
export function objectOfAddress(address: string): { readonly kind: ObjectKind; readonly id: string } | undefined {
  const at = address.indexOf(':')
  const id = address.slice(at + 1)
  const kind = address.slice(0, at)
  if (kind !== 'connection' && kind !== 'variable') return undefined
  const finding = kind === 'connection' ? checkConnectionId(id) : checkVariableKey(id)
  return finding?.severity === 'error' ? undefined : { kind, id }
}
