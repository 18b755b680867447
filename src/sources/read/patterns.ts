/**
 * Case-sensitive glob patterns for ids: `*` matches any text, `?` matches one character, and everything else is
 * literal. A prefix limits a pattern to one kind, as in `variable:report_*`. The kinds are connection, variable, secret
 * and name.
 *
 * Ids cannot contain a colon, so the prefix is unambiguous. Matching does not use regular expressions, so even a
 * pattern with many stars takes at most pattern length × id length steps.
 */
import type { FoundEntry } from './found.ts'

export type FoundKind = FoundEntry['kind']

export const KINDS: readonly FoundKind[] = ['connection', 'variable', 'secret', 'name']

export function matches(pattern: string, id: string, kind: FoundKind): boolean {
  const { only, text } = splitPattern(pattern)
  return (only === undefined || only === kind) && matchesText(text, id)
}

/** Checks whether a pattern is a literal id, with no `*` or `?`. */
export function isExact(pattern: string): boolean {
  return !/[*?]/.test(pattern)
}

/**
 * Splits a pattern such as `variable:report_*` into its optional kind prefix and the rest. The kind is returned in the
 * `only` field.
 */
export function splitPattern(pattern: string): { readonly only: FoundKind | undefined; readonly text: string } {
  const only = KINDS.find((kind) => pattern.startsWith(`${kind}:`))
  return { only, text: only === undefined ? pattern : pattern.slice(only.length + 1) }
}

/**
 * Matches a glob pattern. On a mismatch, the most recent `*` consumes one more character and matching resumes from
 * there. Earlier stars are never retried.
 */
export function matchesText(pattern: string, text: string): boolean {
  let at = 0
  let patternAt = 0
  let star: { readonly afterStar: number; readonly textAt: number } | undefined
  while (at < text.length) {
    const wanted = pattern[patternAt]
    if (wanted === '*') {
      star = { afterStar: patternAt + 1, textAt: at }
      patternAt += 1
    } else if (wanted === '?' || wanted === text[at]) {
      patternAt += 1
      at += 1
    } else if (star !== undefined) {
      star = { ...star, textAt: star.textAt + 1 }
      patternAt = star.afterStar
      at = star.textAt
    } else {
      return false
    }
  }
  while (pattern[patternAt] === '*') patternAt += 1
  return patternAt === pattern.length
}
