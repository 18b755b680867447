/**
 * Determines a request's client address from X-Forwarded-For. Pure.
 *
 * Invariant: the header is accepted only from a peer that is listed in `trusted` (security statement S30). If another
 * peer sends it, the request is rejected or the peer's own address is used, depending on the configuration. The error
 * messages match Vault's.
 */
import { isIP } from 'node:net'
import { cidrsAllow } from '../logical/cidr.ts'

export interface ForwardedFor {
  /** The addresses and CIDR blocks of the trusted proxies. */
  readonly trusted: readonly string[]
  /**
   * How many addresses to skip from the end of the X-Forwarded-For chain. This equals the number of proxies, not
   * counting the one nearest to this server.
   */
  readonly skipHops: number
  /** How to handle the header when it comes from an untrusted peer. */
  readonly untrusted: 'reject' | 'ignore'
  /** How to handle a request without the header. */
  readonly absent: 'reject' | 'ignore'
}

export type Source =
  | { readonly kind: 'address'; readonly address: string }
  /** The request is rejected with status 400 and this message. */
  | { readonly kind: 'refused'; readonly text: string }

/**
 * Returns the client address of a request. `peer` is the socket address, and `header` is the comma-separated
 * X-Forwarded-For chain.
 */
export function sourceOf(rule: ForwardedFor, peer: string, header: string): Source {
  if (header === '') {
    if (rule.absent === 'ignore') return { kind: 'address', address: peer }
    return refused('missing x-forwarded-for header and configured to reject when not present')
  }
  if (!cidrsAllow(rule.trusted, peer)) {
    if (rule.untrusted === 'ignore') return { kind: 'address', address: peer }
    return refused('client address not authorized for x-forwarded-for and configured to reject connection')
  }
  const chain = header.split(',').map((entry) => entry.trim())
  const address = chain[chain.length - 1 - rule.skipHops]
  if (address === undefined) {
    return refused(
      `malformed x-forwarded-for configuration or request, hops to skip (${rule.skipHops}) would skip before earliest chain link (chain length ${chain.length})`,
    )
  }
  if (isIP(address) === 0) return refused('x-forwarded-for does not contain a valid IP address')
  return { kind: 'address', address }
}

function refused(text: string): Source {
  return { kind: 'refused', text }
}
