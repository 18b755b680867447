/**
 * Reports AppRole lockouts. After a few login attempts with a revoked secret ID, Vault locks the role and rejects its
 * valid secret IDs too.
 *
 * Plenum disables lockout when it creates the auth method. An existing auth method may serve other applications, so
 * Plenum leaves its settings alone and only reports the locked roles.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import type { Problem } from '../../base/findings/failure.ts'
import { unlessDenied } from '../apply/index.ts'
import { readLockout, unlockCommand } from './lockout.ts'
import { rolesWithSecretIds } from './secret-ids.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { AUTH_MOUNT } from '../../hub/index.ts'
import { disableLockoutCommand, listLockedOut, readRoleId, type VaultClient } from '../../vault/index.ts'

interface Connected {
  readonly endpoint: Endpoint
  readonly client: VaultClient
  readonly signal: AbortSignal
}

export interface LockedRole {
  /** The role's short name. */
  readonly role: string
  /** The command that unlocks the role. */
  readonly unlock: string
}

/** Returns the locked-out roles. Returns an empty list if the caller's token is not allowed to list them. */
export async function readLockedRoles(hub: OpenHub, at: Connected, only?: readonly string[]): Promise<LockedRole[]> {
  const locked = await readLocks(hub, at, only)
  return locked === 'hidden' ? [] : locked
}

/** Returns the locked-out roles. Returns `hidden` if lockout may be enabled but Vault denies access to the list. */
export async function readLocks(
  hub: OpenHub,
  at: Connected,
  only?: readonly string[],
): Promise<LockedRole[] | 'hidden'> {
  const { endpoint, client, signal } = at
  const lockout = await readLockout(endpoint, client, signal)
  if (lockout === undefined) return []
  const { accessor } = lockout
  if (accessor === undefined) return 'hidden'
  const locked = await unlessDenied(() => listLockedOut(client, accessor, signal))
  if (locked === 'hidden') return locked
  if (locked.length === 0) return []
  const roles = rolesWithSecretIds(hub).filter(({ short }) => only?.includes(short) !== false)
  const found = await mapBounded(roles, client.pace, async ({ name, short: role }) => {
    const roleId = await unlessDenied(() => readRoleId(client, AUTH_MOUNT, name, signal))
    return roleId !== undefined && locked.includes(roleId)
      ? [{ role, unlock: unlockCommand(endpoint, { accessor }, name) }]
      : []
  })
  return found.flat()
}

export function lockedProblem({ role, unlock }: LockedRole): Problem {
  return {
    code: 'credentials-locked',
    message: `Vault has locked out role ${role} after failed logins: none of its secret IDs will work until the lockout expires`,
    hint: `restart any client that still uses a retired secret ID, then run \`${unlock}\` as an administrator`,
  }
}

/**
 * Returns the lockout warning to show before retiring secret IDs of these roles. `names` are the roles' names in Vault.
 */
export async function lockoutRisk(
  { endpoint, client, signal }: Connected,
  names: readonly string[],
): Promise<string[]> {
  const lockout = names.length === 0 ? undefined : await readLockout(endpoint, client, signal)
  if (lockout === undefined) return []
  return [
    `if a client keeps trying a retired secret ID, auth/${AUTH_MOUNT} may lock the role (by default after 5 attempts, for 15 minutes). A locked role rejects its NEW secret ID too`,
    ...[...new Set(names)].map((name) => `  to unlock the role: ${unlockCommand(endpoint, lockout, name)}`),
    `  to prevent lockouts: ${disableLockoutCommand(AUTH_MOUNT)} (run as an administrator; affects every role of that auth method)`,
  ]
}
