/** Reads the address of an object, such as `connection:warehouse`. Pure. */
import { checkConnectionId, checkVariableKey } from '../../airflow/index.ts'
import type { ObjectKind } from '../../hub/index.ts'

/** Undefined for an id that is not allowed in Vault's paths or in Airflow. Selecting the objects reports it. */
export function objectOfAddress(address: string): { readonly kind: ObjectKind; readonly id: string } | undefined {
  const at = address.indexOf(':')
  const id = address.slice(at + 1)
  const kind = address.slice(0, at)
  if (kind !== 'connection' && kind !== 'variable') return undefined
  const finding = kind === 'connection' ? checkConnectionId(id) : checkVariableKey(id)
  return finding?.severity === 'error' ? undefined : { kind, id }
}
