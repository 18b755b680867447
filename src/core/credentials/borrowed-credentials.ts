/**
 * Gets temporary credentials for checks that must log in as a role whose login is not on this machine. These secret IDs
 * expire after a minute, and are never written to disk.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { durationMs } from '../../base/text/duration.ts'
import { VERIFY_SECRET_ID_TTL, type HubAccess, type HubRole } from '../../hub/index.ts'
import { generateSecretId, readRoleId, type SecretIdInfo, type VaultClient } from '../../vault/index.ts'
import type { Credentials } from '../runtime/credential-files.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { isRoleRevoked } from './revocation-guards.ts'

interface Borrowing {
  readonly access: HubAccess
  readonly operator: () => VaultClient
  readonly signal: AbortSignal
}

/** Skips the roles that log in without a secret ID, are revoked, or that the token may not borrow. @throws {VaultError} */
export async function borrowCredentials(
  roles: readonly HubRole[],
  { access, operator, signal }: Borrowing,
): Promise<Map<HubRole, Credentials>> {
  const wanted = roles.filter(({ login }) => login === undefined)
  if (wanted.length === 0) return new Map()
  const client = operator()
  const issuePath = ({ name }: HubRole): string => `auth/${access.authMount}/role/${name}/secret-id`
  const policyPath = ({ name }: HubRole): string => `sys/policies/acl/${name}`
  // Ask first, because denied requests count towards the monitor's alerts.
  const may = await capabilitiesOn(client, [...wanted.map(issuePath), ...wanted.map(policyPath)], signal)
  const allowed = wanted.filter((role) => may(issuePath(role), 'update') !== false)
  const borrowed = await mapBounded(allowed, client.pace, async (role) => {
    if (may(policyPath(role), 'read') !== false && (await isRoleRevoked(client, role.name, signal))) return []
    const credentials = await unlessDenied(() => borrowOne(client, access, role, signal))
    return typeof credentials === 'object' ? [[role, credentials] as const] : []
  })
  return new Map(borrowed.flat())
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
