/**
 * Gets temporary credentials so that a team's CI pipeline can run `plenum verify`. The pipeline must log in as the
 * team's workers and services, but does not have their credential files. It therefore requests secret IDs that expire
 * after a minute. These secret IDs are never written to disk.
 */
import { VERIFY_SECRET_ID_TTL, type HubAccess, type HubRole, projectOfRole, shortRoleName } from '../../hub/index.ts'
import { generateSecretId, readRoleId, type VaultClient } from '../../vault/index.ts'
import { type Credentials, readCredentials } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type Endpoint } from '../runtime/endpoint.ts'
import { connect } from '../runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'

interface Borrowing {
  readonly access: HubAccess
  readonly endpoint: Endpoint
  readonly project: string | undefined
  readonly signal: AbortSignal
}

/**
 * Requests short-lived credentials for the project's roles, skipping roles that already have credentials on this
 * machine. Returns an empty map unless `teams: apart` is set and a single project is being verified.
 * @throws {CommandError | VaultError}
 */
export async function borrowCredentials(
  hub: OpenHub,
  { access, endpoint, project, signal }: Borrowing,
): Promise<Map<HubRole, Credentials>> {
  const borrowed = new Map<HubRole, Credentials>()
  if (hub.hub.teams !== 'apart' || project === undefined) return borrowed
  const lacking = access.roles
    .filter((role) => projectOfRole(role) === project && role.purpose.kind !== 'team-ci' && role.login === undefined)
    .filter((role) => readCredentials(hub.run.credentials(hub.environment, shortRoleName(role))) === undefined)
  if (lacking.length === 0) return borrowed
  return withClient(connect(hub, { as: 'operator', endpoint }), async (client) => {
    for (const role of lacking) {
      const credentials = await borrowOne(client, access, role, signal)
      if (credentials !== undefined) borrowed.set(role, credentials)
    }
    return borrowed
  })
}

/**
 * Requests short-lived credentials for one role. Returns undefined if the role does not exist in Vault.
 * @throws {VaultError}
 */
export async function borrowOne(
  client: VaultClient,
  access: HubAccess,
  role: HubRole,
  signal: AbortSignal,
): Promise<Credentials | undefined> {
  const roleId = await readRoleId(client, access.authMount, role.name, signal)
  if (roleId === undefined) return undefined
  const { secretId } = await generateSecretId(client, access.authMount, role.name, {
    ttl: VERIFY_SECRET_ID_TTL,
    signal,
  })
  return { roleId, secretId }
}
