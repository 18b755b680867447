/**
 * Computes the canonical path of a request: decoded once, validated, and with repeated slashes collapsed. Every later
 * step (policy, audit, routing, storage) uses this same string, so they cannot interpret a path differently (security
 * statements S7 and S8).
 */

/** The maximum length of a decoded path, in UTF-8 bytes. Vault leaves this limit to its storage backend. */
const MAX_PATH_LENGTH = 2048

export type CanonicalPath =
  | { readonly kind: 'path'; readonly path: string }
  | { readonly kind: 'refused'; readonly status: 400 | 404 | 414; readonly text: string | undefined }

const PREFIX = '/v1/'
/**
 * Matches paths that are already canonical: no percent-encoding, dot segments or double slashes. Such paths need no
 * further processing.
 *
 * The pattern runs in linear time even on a long path that fails to match, because each character can match in only one
 * way.
 */
const PLAIN = /^[\w\-~:@!$&'()*+,;=]+(?:[./][\w\-~:@!$&'()*+,;=]+)*\/?$/

/** Returns the canonical path after `/v1/`. `target` is the raw request target without the query string. */
export function canonicalPath(target: string): CanonicalPath {
  if (!target.startsWith(PREFIX)) return { kind: 'refused', status: 404, text: undefined }
  const raw = target.slice(PREFIX.length)
  if (raw.length <= MAX_PATH_LENGTH && PLAIN.test(raw)) return { kind: 'path', path: raw }

  let decoded: string
  try {
    decoded = decodeURIComponent(raw)
  } catch (error) {
    if (!(error instanceof URIError)) throw error
    return { kind: 'refused', status: 400, text: undefined }
  }
  if (Buffer.byteLength(decoded) > MAX_PATH_LENGTH) return { kind: 'refused', status: 414, text: 'path is too long' }
  if (!isPrintable(decoded)) return { kind: 'refused', status: 400, text: 'path contains unprintable characters' }
  const collapsed = decoded.replace(/\/{2,}/g, '/').replace(/^\//, '')
  for (const segment of collapsed.split('/')) {
    if (segment === '.' || segment === '..') {
      return { kind: 'refused', status: 400, text: 'relative paths not supported' }
    }
  }
  return { kind: 'path', path: collapsed }
}

/** Approximates Go's unicode.IsPrint: letters, marks, numbers, punctuation, symbols and the ASCII space (U+0020). */
function isPrintable(text: string): boolean {
  return /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u.test(text)
}
