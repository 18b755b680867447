/** Ends what a role or person signs in with, and the tokens that Vault stores. */
import { randomBytes, randomUUID } from 'node:crypto'
import { mapBounded } from '../../base/concurrency/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import {
  destroySecretId,
  listAccessors,
  listSecretIds,
  policiesOfAccessor,
  readRole,
  readUserPolicies,
  revokeAccessor,
  revokeLogins,
  writeRoleId,
  writeUser,
} from '../../vault/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { withStep } from '../../core/runtime/observer.ts'
import { isUser, type Login } from './subject.ts'

/** Vault's own limit for a token, which counts where a role sets none. */
const DEFAULT_MAX_TTL = 32 * 86_400

export interface Ended {
  readonly secretIds: number
  /** How long its batch tokens may live on. */
  readonly lingersMs: number
}

/** A path that the token has to write for `endLogin`. */
export function pathToEnd(login: Login): string[] {
  const { kind, mount, name } = login
  if (kind === 'platform') return []
  return [isUser(login) ? `auth/${mount}/users/${name}` : `auth/${mount}/role/${name}/secret-id-accessor/destroy`]
}

/** A drill only counts. An administrator has a step of its own, in the scope. A confined token `keepsRoleId`. */
export async function endLogin(
  { client, signal }: Session,
  login: Login,
  isDrill: boolean,
  keepsRoleId = false,
): Promise<Ended> {
  const { kind, mount, name } = login
  if (kind === 'administrator') return { secretIds: 0, lingersMs: 0 }
  if (kind === 'person') {
    if (!isDrill && (await readUserPolicies(client, login, signal)) !== undefined) {
      await writeUser(client, login, sensitive({ password: randomBytes(32).toString('base64url') }), signal)
      await revokeLogins(client, login, signal)
    }
    return { secretIds: 0, lingersMs: 0 }
  }
  const role = await readRole(client, mount, name, signal)
  const lingersMs = role?.['token_type'] === 'batch' ? (Number(role['token_max_ttl']) || DEFAULT_MAX_TTL) * 1000 : 0
  if (role === undefined || kind === 'platform') return { secretIds: 0, lingersMs }
  // Failed logins lock a role_id. With the old one, a thief or a forgotten process could lock the role again and again.
  if (!isDrill && !keepsRoleId) await writeRoleId(client, mount, name, randomUUID(), signal)
  const secretIds = await listSecretIds(client, mount, name, signal)
  if (!isDrill)
    await mapBounded(secretIds, client.pace, ({ accessor }) => destroySecretId(client, mount, name, accessor, signal))
  return { secretIds: secretIds.length, lingersMs }
}

/**
 * Revokes the service tokens that have one of these policies; a drill only counts them. Vault has no list by role, and
 * all AppRole logins share one prefix of leases, so every token is looked up.
 */
export async function endTokens(
  { client, observer, signal }: Session,
  policies: readonly string[],
  isDrill: boolean,
): Promise<number> {
  if (policies.length === 0) return 0
  const accessors = await listAccessors(client, signal)
  let seen = 0
  let ended = 0
  await withStep(observer, 'tokens', async (onProgress) => {
    await mapBounded(accessors, client.pace, async (accessor) => {
      if ((await policiesOfAccessor(client, accessor, signal)).some((name) => policies.includes(name))) {
        if (!isDrill) await revokeAccessor(client, accessor, signal)
        ended += 1
      }
      seen += 1
      onProgress(seen, accessors.length)
    })
  })
  return ended
}
