/**
 * Longest-prefix lookup in O(log n) comparisons.
 *
 * The prefixes are sorted. Each one links to its parent, which is the longest other prefix that it starts with. A
 * lookup finds the last prefix that sorts at or before the search string, then follows the parent links until a prefix
 * matches. For example, with the prefixes `a` and `ab`, a lookup of `ac` finds `ab` and then moves up to `a`.
 *
 * No match is missed: if a prefix `p` matches, everything that sorts between `p` and the search string also starts with
 * `p`.
 */
export class PrefixTable<T> {
  readonly #prefixes: readonly string[]
  readonly #values: readonly T[]
  /** The index of each prefix's parent, or -1 if it has none. */
  readonly #parents: readonly number[]

  constructor(entries: readonly (readonly [prefix: string, value: T])[]) {
    const sorted = entries.toSorted(([a], [b]) => (a < b ? -1 : Number(a > b)))
    this.#prefixes = sorted.map(([prefix]) => prefix)
    this.#values = sorted.map(([, value]) => value)
    const parents: number[] = []
    for (const [index, prefix] of this.#prefixes.entries()) {
      parents.push(this.#nearest(parents, index - 1, prefix))
    }
    this.#parents = parents
  }

  /** Returns the value stored under the longest prefix that `text` starts with. */
  longestOf(text: string): T | undefined {
    let low = 0
    let high = this.#prefixes.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#prefixes[middle] ?? '') <= text) low = middle + 1
      else high = middle
    }
    const found = this.#nearest(this.#parents, low - 1, text)
    return found === -1 ? undefined : this.#values[found]
  }

  #nearest(parents: readonly number[], start: number, text: string): number {
    let index = start
    while (index !== -1 && !text.startsWith(this.#prefixes[index] ?? '')) index = parents[index] ?? -1
    return index
  }
}
