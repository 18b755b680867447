/**
 * Path patterns of policy rules. They are parsed once here, so no other file interprets `*` or `+`.
 *
 * `*` is a wildcard only as the last character, and `+` is a wildcard only as a whole segment. In a path such as
 * `a/+b`, the segment `+b` is matched literally. As in Vault, that path still has the precedence of a wildcard pattern,
 * not of an exact path.
 */
import { byteLength } from '../../base/json/byte-length.ts'
export type Segment = { readonly literal: string } | { readonly any: true }

/** A parsed rule path. `text` is the path as written, without the leading slash and the trailing `*`. */
export type PathPattern =
  | { readonly kind: 'exact'; readonly text: string }
  | { readonly kind: 'prefix'; readonly text: string }
  | {
      readonly kind: 'segments'
      readonly text: string
      readonly segments: readonly Segment[]
      /** True if the pattern ends in `*`: the last segment matches as a prefix, and more segments may follow. */
      readonly prefix: boolean
    }

export type SegmentsPattern = Extract<PathPattern, { kind: 'segments' }>

/** Thrown for a pattern that contains `+*`, which is ambiguous. The caller reports it as `path "p": <message>`. */
export class PathPatternError extends Error {
  readonly code = 'path-pattern'
}

/** @throws {PathPatternError} when `+*` occurs anywhere. */
export function parsePattern(source: string): PathPattern {
  const path = source.startsWith('/') ? source.slice(1) : source
  if (path.includes('+*')) throw new PathPatternError("invalid use of wildcards ('+*' is forbidden)")
  const prefix = path.endsWith('*')
  const text = prefix ? path.slice(0, -1) : path
  if (path === '+' || path.startsWith('+/') || path.includes('/+')) {
    const segments = text.split('/').map((part): Segment => (part === '+' ? { any: true } : { literal: part }))
    return { kind: 'segments', text, segments, prefix }
  }
  return prefix ? { kind: 'prefix', text } : { kind: 'exact', text }
}

/** Returns a key that identifies the pattern. Rules with equal keys are merged. */
export function patternKey(pattern: PathPattern): string {
  return `${pattern.kind}:${isOpen(pattern) ? '*' : '.'}${pattern.text}`
}

/** Formats the pattern in policy syntax. */
export function formatPattern(pattern: PathPattern): string {
  return isOpen(pattern) ? `${pattern.text}*` : pattern.text
}

/**
 * Returns a positive number if `a` is more specific than `b`, and zero only for equal patterns. The following criteria
 * are tried in order until one tells the patterns apart. The more specific pattern is the one that:
 *
 * - is an exact path
 * - has its first wildcard at a later position
 * - has no trailing `*`
 * - has fewer `+` signs
 * - is longer
 * - sorts later lexicographically
 */
export function comparePrecedence(a: PathPattern, b: PathPattern): number {
  return (
    firstWildcard(a) - firstWildcard(b) ||
    Number(isOpen(b)) - Number(isOpen(a)) ||
    plusSigns(b) - plusSigns(a) ||
    byteLength(a.text) - byteLength(b.text) ||
    compareText(a.text, b.text)
  )
}

/**
 * Returns true if the pattern matches a path that has been split on `/`. `+` matches one segment, which may be empty.
 */
export function matchesSegments(pattern: SegmentsPattern, parts: readonly string[]): boolean {
  const { segments, prefix } = pattern
  const last = segments.length - 1
  if (prefix ? parts.length <= last : parts.length !== last + 1) return false
  for (let index = 0; index <= last; index += 1) {
    const segment = segments[index]
    const part = parts[index]
    if (segment === undefined || part === undefined) return false
    if ('any' in segment) continue
    if (prefix && index === last ? !part.startsWith(segment.literal) : part !== segment.literal) return false
  }
  return true
}

/**
 * Returns true if the pattern can match the mount or any path under it. `mount` is the mount path split into segments,
 * without the trailing slash.
 */
export function reachesBelow(pattern: SegmentsPattern, mount: readonly string[]): boolean {
  const { segments, prefix } = pattern
  for (const [index, part] of mount.entries()) {
    const segment = segments[index]
    if (segment === undefined) return false
    if ('any' in segment) continue
    if (prefix && index === segments.length - 1) return part.startsWith(segment.literal)
    if (part !== segment.literal) return false
  }
  return true
}

function isOpen(pattern: PathPattern): boolean {
  return pattern.kind === 'prefix' || (pattern.kind === 'segments' && pattern.prefix)
}

/**
 * Returns the offset of the first wildcard. As in Vault, the offset is in bytes, and a `+` inside a segment also
 * counts.
 */
function firstWildcard(pattern: PathPattern): number {
  if (pattern.kind === 'exact') return Number.MAX_SAFE_INTEGER
  const end = pattern.kind === 'prefix' ? pattern.text.length : pattern.text.indexOf('+')
  return byteLength(pattern.text.slice(0, end))
}

function plusSigns(pattern: PathPattern): number {
  return pattern.kind === 'segments' ? pattern.text.split('+').length - 1 : 0
}

function compareText(a: string, b: string): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}
