/**
 * Encodes mounts, paths and names for URLs under `/v1/`.
 *
 * Invariant: no input can cause path traversal. An encoded path has no query, no fragment, and no empty, `.` or `..`
 * segments. Percent-decoding on the server produces no additional `/`.
 */
import { VaultUsageError } from './errors.ts'

/** Percent-encodes each segment. Throws VaultUsageError for an empty segment, `.`, `..` or a lone surrogate. */
export function encodePath(path: string): string {
  if (/^[\w-]+(?:\/[\w-]+)*$/.test(path)) return path
  return path
    .split('/')
    .map((segment) => encodeSegment(segment, path))
    .join('/')
}

/** Like `encodePath`, but accepts and removes one trailing `/`, as used in mounts (`secret/`) and folders (`a/b/`). */
export function encodeFolder(path: string): string {
  return encodePath(path.endsWith('/') ? path.slice(0, -1) : path)
}

/** Encodes a name that must not contain `/`, such as a policy or role name. */
export function encodeName(name: string): string {
  if (name.includes('/')) throw invalidPathError(name, 'a name must not contain "/"')
  return encodeSegment(name, name)
}

/**
 * Throws unless the path is in the format that `encodePath` produces. `VaultClient.request` calls this as a final
 * safeguard.
 */
export function checkEncoded(path: string): void {
  if (!/^[\w\-.!~*'()%:@+,;=$&]+(?:\/[\w\-.!~*'()%:@+,;=$&]+)*$/.test(path)) {
    throw invalidPathError(path, 'it is empty or not percent-encoded; use encodePath')
  }
  if (/(?:^|\/)(?:\.|%2e){1,2}(?:\/|$)/i.test(path)) throw invalidPathError(path, 'it contains a "." or ".." segment')
}

function encodeSegment(segment: string, path: string): string {
  if (segment === '') throw invalidPathError(path, 'it must not be empty, start or end with "/", or contain "//"')
  if (segment === '.' || segment === '..') throw invalidPathError(path, 'it contains a "." or ".." segment')
  if (/\p{Surrogate}/u.test(segment)) throw invalidPathError(path, 'it contains an unpaired Unicode surrogate')
  return encodeURIComponent(segment)
}

function invalidPathError(path: string, why: string): VaultUsageError {
  return new VaultUsageError('vault-path', path, `invalid Vault path ${JSON.stringify(path)}: ${why}`)
}
