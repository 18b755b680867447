/**
 * Collects the sources of a folder that cannot be read at the moment, such as a database that does not run or a file of
 * another user. The other sources are imported all the same. The report has an error for each missing one, so that the
 * command ends with status 1.
 */
import { AirflowDatabaseError } from '../../airflow/db/index.ts'
import { ImportError, type Reading, type SourceKind } from '../../sources/read/index.ts'
import { openText } from './files.ts'

export class Missing {
  readonly #mayGoOn: boolean
  readonly #errors: (ImportError | AirflowDatabaseError)[] = []
  readonly #readings: Reading[] = []

  /** If `mayGoOn` is false, the first error is thrown instead of collected. */
  constructor(mayGoOn: boolean) {
    this.#mayGoOn = mayGoOn
  }

  canOpen(source: SourceKind, path: string): boolean {
    try {
      openText(path)
      return true
    } catch (error) {
      this.#note(source, path, error)
      return false
    }
  }

  /** Returns what `read` returns, or undefined if that source cannot be read. */
  async unless<T>(source: SourceKind, label: string, read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read()
    } catch (error) {
      this.#note(source, label, error)
      return undefined
    }
  }

  /** Adds the errors of the missing sources to `read`. @throws {ImportError} if nothing could be read at all. */
  besides(read: readonly Reading[]): readonly Reading[] {
    const [error] = this.#errors
    if (read.length === 0 && error !== undefined) throw error
    return [...read, ...this.#readings]
  }

  #note(source: SourceKind, label: string, error: unknown): void {
    if (!this.#mayGoOn || !(error instanceof ImportError || error instanceof AirflowDatabaseError)) throw error
    const { code, message: text, hint } = error
    const later = source === 'airflow-db' ? LATER_ROWS : LATER
    this.#errors.push(error)
    this.#readings.push({
      source,
      label,
      facts: ['not read'],
      found: [],
      findings: [
        {
          severity: 'error',
          code,
          where: label,
          id: undefined,
          text,
          hint: hint === undefined ? later : `${hint}; ${later}`,
        },
      ],
    })
  }
}

const LATER = 'then run this again: it imports what is missing, and writes nothing twice'
const LATER_ROWS = `${LATER}; or name the database in PLENUM_IMPORT_DSN for \`plenum import airflow-db\``
