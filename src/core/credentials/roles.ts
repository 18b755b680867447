/**
 * Finds the files with a role's credentials. Those of the operator are in the user's configuration folder, all others
 * in `.plenum`.
 */
import { type HubRole, shortRoleName } from '../../hub/index.ts'
import type { CredentialFiles } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

/** `undefined` for the operator of a Vault that is not embedded: Plenum keeps no credentials for it. */
export function roleFiles(hub: OpenHub, role: HubRole, storeId: string | undefined): CredentialFiles | undefined {
  if (role.purpose.kind === 'operator') return storeId === undefined ? undefined : hub.config.operator(storeId)
  return hub.run.credentials(hub.environment, shortRoleName(role))
}
