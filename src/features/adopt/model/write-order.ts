/** Orders adopt's edits so that Airflow gets its values after each one, wherever the command is killed. Pure. */
import type { FileEdit } from '../../../sources/clean-up/index.ts'
import { formatOf } from './settings.ts'

/** Orders the edits that connect Airflow to Vault. `starters` are the files that start Airflow, in `-f` order. */
export function inWiringOrder(edits: readonly FileEdit[], starters: readonly string[]): FileEdit[] {
  return byRank(edits, ({ shown, hunks }) => {
    // Requirements, Dockerfiles and .gitignore.
    if (formatOf(shown) === undefined && !starters.includes(shown)) return 0
    // A key that moves to .env must arrive before it leaves its old file.
    if (formatOf(shown) === 'env' && hunks.reveal().some(({ after }) => after !== '')) return 1
    return 2 + (starters.includes(shown) ? starters.indexOf(shown) : starters.length)
  })
}

/** Orders the edits that rely on Vault: a compose line goes before the env file or key file that it uses. */
export function inRemovalOrder(edits: readonly FileEdit[]): FileEdit[] {
  return byRank(edits, ({ shown }) => (/\.ya?ml$/.test(shown) ? 0 : 1))
}

function byRank(edits: readonly FileEdit[], rank: (edit: FileEdit) => number): FileEdit[] {
  return edits.toSorted((a, b) => rank(a) - rank(b))
}
