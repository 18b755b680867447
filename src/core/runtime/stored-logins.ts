/**
 * Decides which roles' logins a command may store on this machine.
 *
 * Invariant: a login for an external Vault is stored only if this machine uses it, or the user asked for it.
 */
import { existsSync } from 'node:fs'
import { plenum } from '../../base/findings/command-line.ts'
import { centralReader, type HubRole, isReader, keepsOwnLogin, shortRoleName } from '../../hub/index.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import type { CredentialFiles } from './credential-files.ts'
import type { OpenHub } from './open-hub.ts'
import { servesContainers } from './served.ts'

type Role = Pick<HubRole, 'purpose' | 'login'>

/** Also true if one of the two files is lost, so that the login is repaired. */
export function hasLoginFiles({ roleId, secretId }: CredentialFiles): boolean {
  return existsSync(roleId) || existsSync(secretId)
}

/** Whether commands keep the role's login here. `requested` are the roles that the user wants here from now on. */
export function storesLogin(open: OpenHub, role: Role, requested: readonly Role[] = []): boolean {
  const { hub, target, run, environment } = open
  if (role.login !== undefined) return false
  if (target.kind !== 'remote') return true
  const name = shortRoleName(role)
  if (requested.some((one) => shortRoleName(one) === name)) return true
  if (hasLoginFiles(run.credentials(environment, name))) return true
  // A joined host gets its logins from its timer, outside the checkout.
  if (open.served?.host?.environment === environment) return false
  const { purpose } = role
  // The pages' login is delivered in the folder of the API server's role.
  if (purpose.kind === 'page') return storesLogin(open, { purpose: centralReader(hub) }, requested)
  const runsHere = servesContainers(open) || (isDevelopment(environment) && !keepsOwnLogin(target))
  return (
    runsHere &&
    (isReader(purpose) || (purpose.kind === 'writer' && hub.airflow.compose === true) || purpose.kind === 'project')
  )
}

/** Returns the command, in backticks, that gives this machine the role's login. */
export function issueCommand(hub: OpenHub, role: Role): string {
  return plenum(storesLogin(hub, role) ? 'up' : `credentials renew ${shortRoleName(role)}`, hub.environment)
}
