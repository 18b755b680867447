/**
 * What `--finish` and `--undo` share: the question before they change something, and texts that say how much they
 * change.
 */
import { CommandError } from '../base/findings/failure.ts'
import { confirmed } from './question.ts'
import type { Screen } from './screen.ts'

/** Asks the person at the terminal. @throws {CommandError} if there is nobody to ask and `--yes` was not given. */
export async function confirmOrFail(
  what: string,
  { yes = false }: { readonly yes?: boolean | undefined },
  screen: Screen,
): Promise<boolean> {
  if (yes) return true
  if (screen.interactive) return confirmed(`${what.charAt(0).toUpperCase()}${what.slice(1)}?`, screen.io)
  throw new CommandError('apply-unconfirmed', `to ${what} needs a yes, and there is nobody to ask`, {
    hint: 'add --yes',
    status: 2,
  })
}

/** `3 rows` */
export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`
}

export interface Extent {
  readonly files: readonly string[]
  readonly rows: number
  readonly database?: { readonly label: string } | undefined
}

/** `.env, 3 rows of PostgreSQL at db.example.com:5432/airflow` */
export function extentOf({ files, rows, database }: Extent): string {
  const whose = database === undefined ? '' : ` of ${database.label}`
  return [...files, ...(rows > 0 ? [`${count(rows, 'row')}${whose}`] : [])].join(', ')
}
