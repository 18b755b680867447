/**
 * Vault locks a role after a few logins with a retired secret ID, and then refuses its valid ones too. Plenum turns that
 * off on an auth method that it enables. One that was there before is shared, so Plenum only reports its lockout.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import type { Problem } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { readLockout, unlockCommand } from '../../core/credentials/lockout.ts'
import { rolesWithSecretIds } from '../../core/credentials/secret-ids.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { AUTH_MOUNT } from '../../hub/index.ts'
import { disableLockoutCommand, listLockedOut, readRoleId, type VaultClient } from '../../vault/index.ts'

interface Connected {
  readonly endpoint: Endpoint
  readonly client: VaultClient
  readonly signal: AbortSignal
}

export interface LockedRole {
  /** The short name. */
  readonly role: string
  /** The command that unlocks it. */
  readonly unlock: string
}

/** Empty also if this token may not see who is locked out. */
export async function readLockedRoles(hub: OpenHub, at: Connected): Promise<LockedRole[]> {
  const locked = await readLocks(hub, at)
  return locked === 'hidden' ? [] : locked
}

/** `hidden` if lockout may be on, and this token may not see who is locked out. */
export async function readLocks(hub: OpenHub, at: Connected): Promise<LockedRole[] | 'hidden'> {
  const { endpoint, client, signal } = at
  const lockout = await readLockout(endpoint, client, signal)
  if (lockout === undefined) return []
  const { accessor } = lockout
  if (accessor === undefined) return 'hidden'
  const locked = await unlessDenied(() => listLockedOut(client, accessor, signal))
  if (locked === 'hidden') return locked
  if (locked.length === 0) return []
  const found = await mapBounded(rolesWithSecretIds(hub), client.pace, async ({ name, short: role }) => {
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
    message: `Vault lists ${role} as locked out after failed logins: none of its secret IDs works until that expires`,
    hint: `restart whatever uses a retired secret ID, then run \`${unlock}\` as an administrator`,
  }
}

/** The lines to show before secret IDs of these roles are retired. `names` are the roles' names in Vault. */
export async function lockoutRisk(
  { endpoint, client, signal }: Connected,
  names: readonly string[],
): Promise<string[]> {
  const lockout = names.length === 0 ? undefined : await readLockout(endpoint, client, signal)
  if (lockout === undefined) return []
  return [
    `auth/${AUTH_MOUNT} may lock a role after logins with a retired secret ID (by default 5, for 15 minutes), and then refuses its NEW one too`,
    ...[...new Set(names)].map((name) => `  to unlock it: ${unlockCommand(endpoint, lockout, name)}`),
    `  to prevent it: ${disableLockoutCommand(AUTH_MOUNT)} (as an administrator; it affects every role there)`,
  ]
}
