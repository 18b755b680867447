/**
 * Finds a role's credential files. The files of the `operator` role are in the user's configuration folder, and those
 * of all other roles are in `.plenum`. A role that uses Kubernetes or JWT auth has a token file instead of credential
 * files.
 */
import { accessSync, constants } from 'node:fs'
import { CommandError } from '../../base/findings/failure.ts'
import { type HubRole, serviceAccountsOf, shortRoleName } from '../../hub/index.ts'
import { type CredentialFiles, type Credentials, readCredentials } from './credential-files.ts'
import { type OpenHub, shown } from './open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { issueCommand } from './stored-logins.ts'

/**
 * Returns a role's credential files. Returns undefined for the `operator` role on an external Vault, because Plenum
 * does not store those credentials.
 */
export function roleFiles(hub: OpenHub, role: HubRole, storeId: string | undefined): CredentialFiles | undefined {
  if (role.purpose.kind === 'operator') return storeId === undefined ? undefined : hub.config.operator(storeId)
  return hub.run.credentials(hub.environment, shortRoleName(role))
}

/**
 * Reads a role's credentials from its files.
 * @throws {CommandError} if they are missing, with a hint on how to issue them.
 */
export function requireCredentials(hub: OpenHub, role: HubRole, storeId: string | undefined): Credentials {
  const files = roleFiles(hub, role, storeId)
  const credentials = files === undefined ? undefined : readCredentials(files)
  if (credentials !== undefined) return credentials
  throw new CommandError(
    'credentials-missing',
    `no credentials for role ${shortRoleName(role)} of environment ${hub.environment} in ${shown(files?.folder ?? hub.run.path)}`,
    {
      // Do not suggest `plenum up` if VAULT_ADDR points an embedded environment at another Vault, because `up` issues
      // no credentials for that Vault.
      hint:
        hub.target.kind !== 'remote' && storeId === undefined
          ? 'VAULT_ADDR points to a Vault that does not belong to this environment: unset it, or declare that Vault as an environment'
          : `run ${issueCommand(hub, role)} to issue new credentials`,
    },
  )
}

export function platformTokenHint({ environment, target }: OpenHub, login: NonNullable<HubRole['login']>): string {
  if (login.kind === 'external') {
    const ask = `run ${plenum('verify', environment)} to ask Airflow`
    return target.airflowLocation === undefined ? `set airflow_location in plenum.yaml, then ${ask}` : ask
  }
  return serviceAccountsOf(login).length > 0
    ? `run ${plenum('verify --kubectl', environment)} to log in with a token from the cluster`
    : `run ${plenum('verify', environment)} on a machine that runs Airflow and has the token file`
}

export function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK)
    return true
  } catch {
    return false
  }
}
