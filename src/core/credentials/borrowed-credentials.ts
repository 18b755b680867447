/**
 * Lets a team's pipeline verify its project. It has no files with the credentials of the team's workers and services,
 * so it asks Vault for secret-ids that end after a minute. They stay in memory.
 */
import { BORROWED_FOR, type HubAccess, type HubRole, projectOfRole, shortRoleName } from '../../hub/index.ts'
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

/** Empty unless teams are apart and one project is verified. @throws {CommandError | VaultError} */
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

/** Undefined when Vault has no such role. @throws {VaultError} */
export async function borrowOne(
  client: VaultClient,
  access: HubAccess,
  role: HubRole,
  signal: AbortSignal,
): Promise<Credentials | undefined> {
  const roleId = await readRoleId(client, access.authMount, role.name, signal)
  if (roleId === undefined) return undefined
  const { secretId } = await generateSecretId(client, access.authMount, role.name, { ttl: BORROWED_FOR, signal })
  return { roleId, secretId }
}
