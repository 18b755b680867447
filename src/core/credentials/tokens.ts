/** Lists Vault's service tokens for a command, and reports those that Vault lists but cannot look up. */
import type { Problem } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { listTokens, type StoredToken, type VaultClient } from '../../vault/index.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'

/** A command may list the tokens several times, but reports each accessor once. */
const REPORTED = new WeakMap<VaultClient, ReadonlySet<string>>()

/** @throws {VaultError} 'vault-denied' if this token may not list or look up tokens */
export function readTokens(
  { client, observer, signal }: OperationOptions & { readonly client: VaultClient },
  onProgress?: (done: number, total: number) => void,
): Promise<StoredToken[]> {
  const onUnreadable = (accessors: readonly string[]): void => {
    const reported = REPORTED.get(client) ?? new Set()
    REPORTED.set(client, new Set([...reported, ...accessors]))
    const fresh = accessors.filter((one) => !reported.has(one))
    if (fresh.length === 0) return
    const { message, hint, code } = unreadableTokensProblem(fresh)
    warn(observer, message, hint, code)
  }
  return listTokens(client, signal, { onUnreadable, onProgress })
}

export function unreadableTokensProblem(accessors: readonly string[]): Problem {
  return {
    code: 'tokens-unreadable',
    message: `skipped ${plural(accessors.length, 'token')} that Vault lists but cannot look up: ${visible(abridged(accessors, 8))}`,
    hint: 'such a token is usually dead, but Plenum cannot tell whose it is. To be sure, run `vault token revoke -accessor ACCESSOR` as an administrator',
  }
}

/** Vault's default maximum token TTL in seconds, used when a role does not set one. */
const DEFAULT_MAX_TTL = 32 * 86_400

/** Extra time added to the batch token expiry, to allow for logins in progress and for clock skew between nodes. */
export const TOKEN_MARGIN_MS = 60_000

/** Returns how long a role's batch tokens can remain valid, or 0 if its tokens can be revoked. */
export function batchTokenMs(role: Readonly<Record<string, unknown>> | undefined): number {
  return role?.['token_type'] === 'batch' ? (Number(role['token_max_ttl']) || DEFAULT_MAX_TTL) * 1000 : 0
}
