/**
 * Limits the total text that `${NAME}` references insert. Without a limit, a few lines such as `B=${A}${A}` exhaust the
 * memory, and so do many references to one large value.
 */

const MAX_EXPANSION = 16 * 1024 * 1024

export const EXPANSION_TOO_LARGE = 'references expand to more than 16 MiB in total'
export const EXPANSION_HINT = 'look for variables that repeat one another, and move very large values to files'

export class ExpansionBudget {
  #left: number

  constructor(characters: number = MAX_EXPANSION) {
    this.#left = characters
  }

  /** Counts text that is about to be inserted. Returns false once the total exceeds the limit. */
  spend(text: string): boolean {
    this.#left -= text.length
    return this.#left >= 0
  }
}
