/** Revokes the login credentials and service tokens of a role or person. */
import { randomBytes, randomUUID } from 'node:crypto'
import { mapBounded } from '../../base/concurrency/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import {
  destroySecretId,
  listSecretIds,
  readRole,
  readUserPolicies,
  revokeAccessor,
  revokeLogins,
  writeRoleId,
  writeUser,
} from '../../vault/index.ts'
import { batchTokenMs, readTokens } from '../../core/credentials/tokens.ts'
import type { Session } from '../../core/entries/find.ts'
import { withStep } from '../../core/runtime/observer.ts'
import { isUnreadable, isUser, type Login } from './subject.ts'

export interface LoginRevocation {
  readonly secretIds: number
  /** How long the batch tokens of the role or person can remain valid. */
  readonly lingersMs: number
}

/** Returns the path, if any, that the token must be able to write for `revokeLoginCredentials` to succeed. */
export function pathsToRevokeLogin(login: Login): string[] {
  const { kind, mount, name } = login
  if (kind === 'platform') return []
  return [isUser(login) ? `auth/${mount}/users/${name}` : `auth/${mount}/role/${name}/secret-id-accessor/destroy`]
}

/**
 * Revokes the credentials of a role or person. With `--drill`, only counts them. Administrators are handled separately,
 * by `Scope.administrator`. Set `keepsRoleId` if the token is not allowed to replace the role ID.
 */
export async function revokeLoginCredentials(
  session: Session,
  login: Login,
  isDrill: boolean,
  keepsRoleId = false,
): Promise<LoginRevocation> {
  const { kind, mount, name } = login
  const { client, signal } = session
  if (kind === 'administrator' || isUnreadable(session, login)) return { secretIds: 0, lingersMs: 0 }
  if (isUser(login)) {
    if (!isDrill && (await readUserPolicies(client, login, signal)) !== undefined) {
      // No deny rule stops an external user's session from changing the password back.
      if (kind === 'external') await revokeLogins(client, login, signal)
      await writeUser(client, login, sensitive({ password: randomBytes(32).toString('base64url') }), signal)
      await revokeLogins(client, login, signal)
    }
    return { secretIds: 0, lingersMs: 0 }
  }
  const role = await readRole(client, mount, name, signal)
  const lingersMs = batchTokenMs(role)
  if (role === undefined || kind === 'platform') return { secretIds: 0, lingersMs }
  // Replace the role ID too. Vault locks out a role ID after repeated failed logins, so an attacker or a forgotten
  // process could use the old role ID to keep the role locked.
  if (!isDrill && !keepsRoleId) await writeRoleId(client, mount, name, randomUUID(), signal)
  const secretIds = await listSecretIds(client, mount, name, signal)
  if (!isDrill)
    await mapBounded(secretIds, client.pace, ({ accessor }) => destroySecretId(client, mount, name, accessor, signal))
  return { secretIds: secretIds.length, lingersMs }
}

/**
 * Revokes the service tokens that have one of these policies. With `--drill`, only counts them. Every token must be
 * looked up, because Vault cannot list tokens by role and all AppRole logins share one lease prefix.
 */
export async function revokeTokensWithPolicies(
  session: Session,
  policies: readonly string[],
  isDrill: boolean,
): Promise<number> {
  const { client, observer, signal } = session
  if (policies.length === 0) return 0
  const all = await withStep(observer, 'tokens', (onProgress) => readTokens(session, onProgress))
  const tokens = all.filter((one) => one.policies.some((name) => policies.includes(name)))
  if (!isDrill) await mapBounded(tokens, client.pace, ({ accessor }) => revokeAccessor(client, accessor, signal))
  return tokens.length
}
