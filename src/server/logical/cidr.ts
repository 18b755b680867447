/**
 * CIDR blocks that a token or secret ID is bound to.
 *
 * Invariant: an IPv4 address and its IPv4-mapped IPv6 form are treated as the same address, both in blocks and as
 * client addresses (security statement S51). An address without a prefix is a single-address block. An unparsable value
 * matches nothing, so a malformed restriction never grants access.
 */
import { isIPv4, isIPv6 } from 'node:net'
import { invalidRequest } from './errors.ts'

interface Network {
  readonly family: 4 | 6
  /** The address with all bits after the prefix cleared. */
  readonly address: bigint
  readonly prefix: number
}

const BITS = { 4: 32, 6: 128 } as const
/** The prefix of IPv4-mapped IPv6 addresses, `::ffff:0:0/96`. */
const MAPPED_HIGH = 0xffffn

/**
 * Returns true if the address is in one of the CIDR blocks. An empty list matches nothing. If an empty list means
 * "unrestricted" to the caller, the caller must handle that case first.
 */
export function cidrsAllow(cidrs: readonly string[], address: string): boolean {
  // Strip the interface suffix of a link-local address, as in `fe80::1%eth0`.
  const source = parseNetwork(address.replace(/%.*$/, ''))
  return source !== undefined && source.prefix === BITS[source.family] && isWithinAny(source, cidrs)
}

/**
 * Validates CIDR blocks and returns them in canonical form. Host bits are cleared, IPv6 addresses are shortened, and
 * IPv4-mapped addresses become plain IPv4. A bare address gets no prefix length: `10.0.0.1` stays `10.0.0.1`.
 *
 * @throws {LogicalError} 400 if a value is not a valid CIDR block
 */
export function parseCidrs(texts: readonly string[]): readonly string[] {
  return texts.map((text) => {
    const network = parseNetwork(text)
    if (network === undefined) throw invalidRequest('invalid CIDR blocks')
    const address = network.family === 4 ? formatIPv4(network.address) : formatIPv6(network.address)
    return text.includes('/') ? `${address}/${network.prefix}` : address
  })
}

/** Returns true if every inner block is fully contained in one of the outer blocks. */
export function cidrsWithin(inner: readonly string[], outer: readonly string[]): boolean {
  return inner.every((text) => {
    const network = parseNetwork(text)
    return network !== undefined && isWithinAny(network, outer)
  })
}

function isWithinAny(network: Network, cidrs: readonly string[]): boolean {
  return cidrs.some((text) => {
    const outer = parseNetwork(text)
    return outer !== undefined && isWithin(network, outer)
  })
}

function isWithin(inner: Network, outer: Network): boolean {
  if (inner.family !== outer.family || inner.prefix < outer.prefix) return false
  return clearHostBits(inner.address, outer.prefix, outer.family) === outer.address
}

function parseNetwork(text: string): Network | undefined {
  const slash = text.indexOf('/')
  const host = slash === -1 ? text : text.slice(0, slash)
  const family = isIPv4(host) ? 4 : isIPv6(host) && !host.includes('%') ? 6 : undefined
  if (family === undefined) return undefined
  const length = slash === -1 ? String(BITS[family]) : text.slice(slash + 1)
  if (!/^(?:0|[1-9]\d{0,2})$/.test(length) || Number(length) > BITS[family]) return undefined
  const prefix = Number(length)
  const address = family === 4 ? readIPv4(host) : readIPv6(host)
  if (family === 6 && prefix >= 96 && address >> 32n === MAPPED_HIGH) {
    const mapped = address & 0xffff_ffffn
    return { family: 4, address: clearHostBits(mapped, prefix - 96, 4), prefix: prefix - 96 }
  }
  return { family, address: clearHostBits(address, prefix, family), prefix }
}

function clearHostBits(address: bigint, prefix: number, family: 4 | 6): bigint {
  const host = BigInt(BITS[family] - prefix)
  return (address >> host) << host
}

function readIPv4(text: string): bigint {
  return text.split('.').reduce((address, part) => (address << 8n) | BigInt(part), 0n)
}

/** Parses an IPv6 address that has already been validated. */
function readIPv6(text: string): bigint {
  const dotted = /[^:]*\.[^:]*$/.exec(text)?.[0]
  const low = dotted === undefined ? undefined : readIPv4(dotted)
  const hex =
    dotted === undefined || low === undefined
      ? text
      : `${text.slice(0, -dotted.length)}${(low >> 16n).toString(16)}:${(low & 0xffffn).toString(16)}`
  const [before = '', after] = hex.split('::')
  const head = groupsOf(before)
  const tail = groupsOf(after ?? '')
  const gap = Array.from({ length: 8 - head.length - tail.length }, () => '0')
  return [...head, ...gap, ...tail].reduce((address, group) => (address << 16n) | BigInt(`0x${group}`), 0n)
}

function groupsOf(text: string): string[] {
  return text === '' ? [] : text.split(':')
}

function formatIPv4(address: bigint): string {
  return [24n, 16n, 8n, 0n].map((shift) => String((address >> shift) & 0xffn)).join('.')
}

/**
 * Formats an address as RFC 5952 specifies, in lower case and without leading zeros. The longest run of two or more
 * zero groups becomes `::`. In a tie, the first run is chosen.
 */
function formatIPv6(address: bigint): string {
  const groups = Array.from({ length: 8 }, (_, index) => (address >> BigInt(112 - index * 16)) & 0xffffn)
  let longest = { start: 0, length: 1 }
  for (let start = 0; start < 8; start += 1) {
    let end = start
    while (end < 8 && groups[end] === 0n) end += 1
    if (end - start > longest.length) longest = { start, length: end - start }
  }
  const text = (part: readonly bigint[]): string => part.map((group) => group.toString(16)).join(':')
  if (longest.length === 1) return text(groups)
  return `${text(groups.slice(0, longest.start))}::${text(groups.slice(longest.start + longest.length))}`
}
