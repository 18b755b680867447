/** Makes the Vault client of `plenum sync`, which logs in with a role of its own. */
import { accessOf, roleOf } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { readCredentials } from '../../core/runtime/credential-files.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { roleFiles } from '../../core/runtime/role-files.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import { openAsRole } from '../../core/reconcile/verify-roles.ts'

/**
 * A client with no more rights than sync needs. Undefined if VAULT_TOKEN is set, or if the role's credentials are not
 * on this machine.
 */
export function clientOfRole(hub: OpenHub, endpoint: Endpoint): VaultClient | undefined {
  const { VAULT_TOKEN } = hub.env.all()
  if (VAULT_TOKEN !== undefined && VAULT_TOKEN !== '') return undefined
  const access = accessOf(hub.hub, hub.target)
  const role = roleOf(access, { kind: 'sync' })
  const files = roleFiles(hub, role, endpoint.storeId)
  if (files === undefined || readCredentials(files) === undefined) return undefined
  return openAsRole(hub, role, { access, endpoint })
}
