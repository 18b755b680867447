/**
 * Finds the files with a role's credentials. Those of the operator are in the user's configuration folder, all others
 * in `.plenum`. A role that logs in with its platform's identity has a token file instead.
 */
import { accessSync, constants } from 'node:fs'
import { CommandError } from '../../base/findings/failure.ts'
import { type HubRole, type PlatformLogin, serviceAccountsOf, shortRoleName } from '../../hub/index.ts'
import { type CredentialFiles, type Credentials, readCredentials } from './credential-files.ts'
import { type OpenHub, shown } from './open-hub.ts'

/** `undefined` for the operator of a Vault that is not embedded: Plenum keeps no credentials for it. */
export function roleFiles(hub: OpenHub, role: HubRole, storeId: string | undefined): CredentialFiles | undefined {
  if (role.purpose.kind === 'operator') return storeId === undefined ? undefined : hub.config.operator(storeId)
  return hub.run.credentials(hub.environment, shortRoleName(role))
}

/**
 * A role's credentials from their files.
 * @throws {CommandError} if there are none, naming the command that issues them.
 */
export function requireCredentials(hub: OpenHub, role: HubRole, storeId: string | undefined): Credentials {
  const files = roleFiles(hub, role, storeId)
  const credentials = files === undefined ? undefined : readCredentials(files)
  if (credentials !== undefined) return credentials
  throw new CommandError(
    'credentials-missing',
    `no credentials of ${shortRoleName(role)} for environment ${hub.environment} in ${shown(files?.folder ?? hub.run.path)}`,
    {
      // `up` issues credentials only for an embedded environment's own server.
      hint:
        hub.target.kind === 'embedded' && storeId === undefined
          ? 'VAULT_ADDR leads to another Vault than the one of this environment: unset it, or declare that Vault as an environment'
          : '`plenum up` issues new ones',
    },
  )
}

export function whereAirflowIs({ environment }: OpenHub, login: PlatformLogin): string {
  return serviceAccountsOf(login).length > 0
    ? `\`plenum verify --kubectl -e ${environment}\` logs in with a token from the cluster`
    : `run \`plenum verify -e ${environment}\` where Airflow runs, which has that file`
}

export function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK)
    return true
  } catch {
    return false
  }
}
