/** Finds "did you mean" suggestions for a misspelt ID or word. Pure. */

export interface NearId {
  readonly id: string
  /**
   * How the suggestion differs from the input:
   * - `case`: only the letter case differs.
   * - `dash`: `-` and `_` are swapped, and the case may differ too.
   * - `letters`: one or two letters differ.
   */
  readonly differs: 'case' | 'dash' | 'letters'
}

/** Returns the known IDs that are similar to `id`, closest first. `id` itself is excluded. */
export function nearIds(id: string, known: Iterable<string>): NearId[] {
  const wanted = plain(id)
  const limit = wanted.length < 5 ? 1 : 2
  return [...new Set(known)]
    .filter((other) => other !== id)
    .map((other) => ({
      other,
      distance: other.toLowerCase() === id.toLowerCase() ? -1 : editDistance(wanted, plain(other), limit),
    }))
    .filter(({ distance }) => distance <= limit)
    .sort((a, b) => a.distance - b.distance)
    .map(({ other, distance }) => ({ id: other, differs: distance < 0 ? 'case' : distance === 0 ? 'dash' : 'letters' }))
}

/** Returns the known word that is closest to `word`, or undefined if none is close enough. */
export function nearestWord(word: string, known: Iterable<string>): string | undefined {
  const wanted = plain(word)
  // Allow one typo, plus one more for every four letters.
  let best = 1 + Math.floor(wanted.length / 4)
  let found: string | undefined
  for (const candidate of known) {
    const distance = editDistance(wanted, plain(candidate), best)
    if (distance < best || (distance === best && found === undefined)) {
      best = distance
      found = candidate
    }
  }
  return found
}

function plain(word: string): string {
  return word.toLowerCase().replaceAll('-', '_')
}

/**
 * Counts the insertions, deletions, substitutions and adjacent swaps needed to turn `a` into `b`. The result is capped
 * at `limit + 1`.
 */
function editDistance(a: string, b: string, limit: number): number {
  if (Math.abs(a.length - b.length) > limit) return limit + 1
  let beforeLast: number[] = []
  let last = Array.from({ length: b.length + 1 }, (_, column) => column)
  for (let row = 1; row <= a.length; row += 1) {
    const current = [row]
    for (let column = 1; column <= b.length; column += 1) {
      const same = a[row - 1] === b[column - 1]
      const change = Math.min(
        at(current, column - 1) + 1,
        at(last, column) + 1,
        at(last, column - 1) + (same ? 0 : 1),
        a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1] ? at(beforeLast, column - 2) + 1 : limit + 1,
      )
      current.push(change)
    }
    beforeLast = last
    last = current
  }
  return Math.min(at(last, b.length), limit + 1)
}

function at(row: readonly number[], column: number): number {
  return row[column] ?? Number.POSITIVE_INFINITY
}
