/**
 * Token leases, the only kind of lease on this server. Every token with an expiry has a lease. The lease ID starts with
 * the path that created the token, as in `auth/approle/login/h<HMAC of the token>`.
 *
 * Leases are not stored separately from tokens. Revoking a lease revokes its token and that token's descendants. No
 * engine issues leases for secrets.
 */
import type { TokenEntry } from '../logical/logical.ts'
import { sortInSlices } from '../storage/in-slices.ts'
import type { TokenStore } from './token-store.ts'

export class TokenLeases {
  readonly #tokens: TokenStore

  constructor(tokens: TokenStore) {
    this.#tokens = tokens
  }

  /** Returns the token for a lease ID. */
  find(leaseId: string): TokenEntry | undefined {
    const entry = this.#tokens.byId(leaseId.slice(leaseId.lastIndexOf('/') + 1))
    return entry !== undefined && entry.expireTime !== null && leaseIdOf(entry) === leaseId ? entry : undefined
  }

  /**
   * Returns the sorted names directly under a prefix (empty or ending in `/`). Folder names end in a slash. Scans all
   * tokens.
   */
  async namesBelow(prefix: string): Promise<string[]> {
    const names = new Set<string>()
    for await (const entry of this.#tokens.expiring()) {
      const leaseId = leaseIdOf(entry)
      if (!leaseId.startsWith(prefix)) continue
      const slash = leaseId.indexOf('/', prefix.length)
      names.add(leaseId.slice(prefix.length, slash === -1 ? undefined : slash + 1))
    }
    return sortInSlices([...names])
  }

  /** Revokes a lease. Does nothing if the lease does not exist. */
  async revoke(leaseId: string): Promise<void> {
    const entry = this.find(leaseId)
    if (entry !== undefined) await this.#tokens.revoke(entry)
  }

  /**
   * Revokes the lease whose ID is exactly `prefix`. If there is no such lease, scans all tokens and revokes every lease
   * under the prefix, such as `auth/approle/login`.
   */
  async revokeBelow(prefix: string): Promise<void> {
    const one = this.find(prefix)
    if (one !== undefined) return this.#tokens.revoke(one)
    const folder = `${withoutSlash(prefix)}/`
    for await (const entry of this.#tokens.expiring()) {
      if (leaseIdOf(entry).startsWith(folder)) await this.#tokens.revoke(entry)
    }
  }

  /** Removes expired tokens and leftover token data. */
  tidy(): Promise<void> {
    return this.#tokens.tidy()
  }
}

/**
 * Returns a token's lease ID: the request path that created the token, followed by the token's ID. The path of a list
 * request ends in a slash, which is dropped.
 */
function leaseIdOf({ path, id }: TokenEntry): string {
  return `${withoutSlash(path)}/${id}`
}

function withoutSlash(path: string): string {
  return path.endsWith('/') ? path.slice(0, -1) : path
}
