/**
 * Parses URLs exactly like `urllib.parse` in Python 3.11, which Airflow uses for connection URIs. JavaScript's `URL`
 * class cannot be used, because its rules for decoding, re-encoding and rejecting input differ.
 *
 * Invariant: errors state which part of the URL is invalid, but never quote the URL.
 *
 * Not supported: `;` parameters and relative references.
 */

export interface SplitUrl {
  /** The scheme in lower case, or an empty string if there is none. */
  readonly scheme: string
  readonly netloc: string
  readonly path: string
  readonly query: string
}

export interface Authority {
  /** The host name, not percent-decoded. It is lower-cased up to the first `%`. */
  readonly hostname: string
  /** The user name, not percent-decoded. Undefined if the authority has no `@`. */
  readonly username: string | undefined
  /** The password, not percent-decoded. Undefined if there is no `:` before the `@`. */
  readonly password: string | undefined
  readonly port: number | undefined
}

/** Reports an invalid URL. `uri.ts` wraps the message in an error that adds the connection ID and an error code. */
export class UrlSyntaxError extends Error {
  override readonly name = 'UrlSyntaxError'
}

export function splitUrl(text: string): SplitUrl {
  const url = text.replace(/^[\0- ]+/, '').replaceAll(/[\t\r\n]/g, '')
  const schemed = /^([A-Za-z][A-Za-z0-9+.-]*):(.*)$/s.exec(url)
  const scheme = schemed?.[1]?.toLowerCase() ?? ''
  const below = schemed?.[2] ?? url
  const [, netloc, rest = below] = /^\/\/([^/?#]*)(.*)$/s.exec(below) ?? []
  if (netloc !== undefined) checkNetloc(netloc)
  const [beforeFragment] = partition(rest, '#')
  const [path, query] = partition(beforeFragment, '?')
  return { scheme, netloc: netloc ?? '', path, query: query ?? '' }
}

/** @throws {UrlSyntaxError} for a port that is not a number from 0 to 65535. */
export function splitAuthority(netloc: string): Authority {
  const at = netloc.lastIndexOf('@')
  const [username, password] = at === -1 ? [undefined, undefined] : partition(netloc.slice(0, at), ':')
  const { hostname, port } = splitHostPort(netloc.slice(at + 1))
  const [name, zone] = partition(hostname, '%')
  return {
    hostname: zone === undefined ? name.toLowerCase() : `${name.toLowerCase()}%${zone}`,
    username,
    password,
    port: port === '' ? undefined : parsePort(port),
  }
}

/** A UTF-8 decoder that preserves a byte order mark, as Python does. */
const UTF8 = new TextDecoder('utf-8', { ignoreBOM: true })

/**
 * Percent-decodes UTF-8. Invalid bytes become U+FFFD, and a `%` that is not followed by two hex digits is left
 * unchanged.
 */
export function unquote(text: string): string {
  return text.replaceAll(/(?:%[0-9A-Fa-f]{2})+/g, (run) =>
    UTF8.decode(Uint8Array.from(run.slice(1).split('%'), (hex) => Number.parseInt(hex, 16))),
  )
}

/** Percent-encodes everything except letters, digits and `_.-~`. The input must be well-formed Unicode. */
export function quote(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`)
}

/** Parses a form-encoded query. `+` is a space, a name without `=` has an empty value, and the last duplicate wins. */
export function parseQuery(query: string): Map<string, string> {
  const pairs = query.split('&').filter((pair) => pair !== '')
  return new Map(
    pairs.map((pair) => {
      const [name, value = ''] = partition(pair.replaceAll('+', ' '), '=')
      return [unquote(name), unquote(value)]
    }),
  )
}

/** Splits a string at the first separator. The second part is undefined if the separator is not found. */
export function partition(text: string, separator: string): [string, string | undefined] {
  const at = text.indexOf(separator)
  return at === -1 ? [text, undefined] : [text.slice(0, at), text.slice(at + separator.length)]
}

function parsePort(port: string): number {
  const value = /^\d+$/.test(port) ? Number(port) : Number.NaN
  if (value >= 0 && value <= 65_535) return value
  throw new UrlSyntaxError(
    'the port is not a number from 0 to 65535; percent-encode any ":", "/", "?" or "#" that comes before the host',
  )
}

function splitHostPort(text: string): { hostname: string; port: string } {
  const [, bracketed] = partition(text, '[')
  if (bracketed === undefined) {
    const [hostname, port = ''] = partition(text, ':')
    return { hostname, port }
  }
  const [hostname, after = ''] = partition(bracketed, ']')
  return { hostname, port: partition(after, ':')[1] ?? '' }
}

function checkNetloc(netloc: string): void {
  const open = netloc.includes('[')
  if (open !== netloc.includes(']')) throw new UrlSyntaxError('the host contains an unmatched square bracket')
  if (open) checkBrackets(netloc.slice(netloc.lastIndexOf('@') + 1))
  // When a resolver normalises the host name, some characters turn into URL delimiters. For example, U+2100 becomes
  // `a/c`.
  const plain = netloc.replaceAll(/[@:#?]/g, '')
  const normal = plain.normalize('NFKC')
  if (plain !== normal && /[/?#@:]/.test(normal)) {
    throw new UrlSyntaxError('the host contains a character that becomes a URL delimiter after Unicode normalisation')
  }
}

function checkBrackets(text: string): void {
  const [before, bracketed] = partition(text, '[')
  const after = bracketed === undefined ? undefined : partition(bracketed, ']')[1]
  const { hostname } = splitHostPort(text)
  const outside = bracketed !== undefined && (before !== '' || (after !== undefined && !/^(?::|$)/.test(after)))
  const valid = hostname.startsWith('v') ? /^v[0-9A-Fa-f]+\..+$/.test(hostname) : isIpv6(hostname)
  if (outside || !valid) throw new UrlSyntaxError('the text in square brackets is not an IPv6 address')
}

function isIpv6(text: string): boolean {
  const [address, zone] = partition(text, '%')
  if (zone === '' || zone?.includes('%') === true) return false
  const halves = address.split('::')
  const groups = halves.flatMap((half) => (half === '' ? [] : half.split(':')))
  const tail = groups.at(-1) ?? ''
  const dotted = tail.includes('.') && address.endsWith(tail) && isIpv4(tail)
  const plain = dotted ? groups.slice(0, -1) : groups
  const size = plain.length + (dotted ? 2 : 0)
  return (
    plain.every((group) => /^[0-9A-Fa-f]{1,4}$/.test(group)) &&
    (halves.length === 2 ? size < 8 : halves.length === 1 && size === 8)
  )
}

function isIpv4(text: string): boolean {
  const octets = text.split('.')
  return octets.length === 4 && octets.every((octet) => /^(?:0|[1-9]\d{0,2})$/.test(octet) && Number(octet) < 256)
}
