/**
 * Patterns for ids: `*` is any text, `?` one character, all else means itself, case included. `variable:report_*` is
 * for variables alone; the kinds are connection, variable, secret and name.
 *
 * No id may hold a colon, so a kind in front cannot be mistaken for a part of the id. Matching uses no regular
 * expression: a pattern with many stars takes at most as many steps as its length times that of the id.
 */
import type { FoundEntry } from './found.ts'

export type FoundKind = FoundEntry['kind']

export const KINDS: readonly FoundKind[] = ['connection', 'variable', 'secret', 'name']

export function matches(pattern: string, id: string, kind: FoundKind): boolean {
  const { only, text } = splitPattern(pattern)
  return (only === undefined || only === kind) && matchesText(text, id)
}

/** Whether the pattern means one id: it has no `*` and no `?`. */
export function isExact(pattern: string): boolean {
  return !/[*?]/.test(pattern)
}

/** Splits `variable:report_*` into the kind in front (`only`), if there is one, and the rest. */
export function splitPattern(pattern: string): { readonly only: FoundKind | undefined; readonly text: string } {
  const only = KINDS.find((kind) => pattern.startsWith(`${kind}:`))
  return { only, text: only === undefined ? pattern : pattern.slice(only.length + 1) }
}

/** On a mismatch the last star takes one character more: earlier stars never have to be tried again. */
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
