/**
 * Gets temporary credentials so that a team's CI pipeline can run `plenum verify`. The pipeline must log in as the
 * team's workers and services, but does not have their credential files. It therefore requests secret IDs that expire
 * after a minute. These secret IDs are never written to disk.
 */
import { durationMs } from '../../base/text/duration.ts'
import { VERIFY_SECRET_ID_TTL, type HubAccess, type HubRole, projectOfRole, shortRoleName } from '../../hub/index.ts'
import { generateSecretId, readRoleId, type SecretIdInfo, type VaultClient } from '../../vault/index.ts'
import { type Credentials, readCredentials } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { unlessDenied } from '../apply/index.ts'

interface Borrowing {
  readonly access: HubAccess
  readonly operator: () => VaultClient
  readonly project: string | undefined
  readonly signal: AbortSignal
}

/**
 * Requests short-lived credentials for the project's roles, skipping roles that already have credentials on this
 * machine or that the token may not borrow. Returns an empty map unless `teams: apart` is set and a single project is
 * being verified.
 * @throws {CommandError | VaultError}
 */
export async function borrowCredentials(
  hub: OpenHub,
  { access, operator, project, signal }: Borrowing,
): Promise<Map<HubRole, Credentials>> {
  if (hub.hub.teams !== 'apart' || project === undefined) return new Map()
  const lacking = access.roles
    .filter((role) => projectOfRole(role) === project && role.purpose.kind !== 'team-ci')
    .filter((role) => readCredentials(hub.run.credentials(hub.environment, shortRoleName(role))) === undefined)
  return borrowEach(lacking, { access, operator, signal })
}

/** Skips the roles that log in without a secret ID, or that the token may not borrow. @throws {VaultError} */
export async function borrowEach(
  roles: readonly HubRole[],
  { access, operator, signal }: Omit<Borrowing, 'project'>,
): Promise<Map<HubRole, Credentials>> {
  const borrowed = new Map<HubRole, Credentials>()
  for (const role of roles.filter(({ login }) => login === undefined)) {
    const credentials = await unlessDenied(() => borrowOne(operator(), access, role, signal))
    if (typeof credentials === 'object') borrowed.set(role, credentials)
  }
  return borrowed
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

/** No client has a borrowed secret ID, so neither its existence nor its expiry says anything about the role. */
export function isBorrowed({ metadata, createdAt, expiresAt = Infinity }: SecretIdInfo): boolean {
  const lifetimeMs = Math.round((expiresAt - createdAt) / 1000) * 1000
  return Object.keys(metadata).length === 0 && lifetimeMs === durationMs(VERIFY_SECRET_ID_TTL)
}
