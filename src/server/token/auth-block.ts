/** Builds the `auth` block that describes a token to a client. */
import type { AuthBlock, TokenEntry } from '../logical/logical.ts'

/**
 * Pass an empty `clientToken` if the endpoint must not reveal the token. `ttl` is in seconds, and 0 means that the
 * token does not expire.
 */
export function authBlock(clientToken: string, entry: TokenEntry, ttl: number): AuthBlock {
  return {
    clientToken,
    accessor: entry.accessor,
    displayName: entry.displayName,
    policies: entry.policies,
    noDefaultPolicy: entry.noDefaultPolicy,
    metadata: entry.meta,
    leaseDuration: ttl,
    renewable: entry.renewable,
    entityId: entry.entityId,
    tokenType: entry.type,
    orphan: entry.orphan,
    numUses: Math.max(0, entry.numUses),
  }
}
