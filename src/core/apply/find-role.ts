/** Finds the declared role for an identifier in a plan, such as `role:NAME`. */
import { type HubAccess, locationOfRole, roleIdOf, type VaultRole, vaultRoles } from '../../hub/index.ts'
import { type Address, idOf } from '../plan/index.ts'

export function roleAt(access: HubAccess, address: Address): VaultRole | undefined {
  return vaultRoles(access).find((role) => roleIdOf(locationOfRole(role)) === idOf(address))
}
