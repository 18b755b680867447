/**
 * Collects the sources in a folder that cannot be read right now, such as a stopped database or another user's file.
 * The remaining sources are still imported. Each unreadable source is an error in the report, so the command exits with
 * status 1.
 */
import { AirflowDatabaseError } from '../../airflow/db/index.ts'
import { ImportError, type Reading, type SourceKind } from '../../sources/read/index.ts'
import { openText } from './files.ts'
import { plenum } from '../../base/findings/command-line.ts'

export class UnreadableSources {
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

  /** Returns the result of `read`, or undefined if the source cannot be read. */
  async unless<T>(source: SourceKind, label: string, read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read()
    } catch (error) {
      this.#note(source, label, error)
      return undefined
    }
  }

  /**
   * Returns the sources in `read`, plus an error result for each unreadable source.
   * @throws {ImportError} if no source could be read.
   */
  besides(read: readonly Reading[]): readonly Reading[] {
    const [error] = this.#errors
    if (read.length === 0 && error !== undefined) throw error
    return [...read, ...this.#readings]
  }

  #note(source: SourceKind, label: string, error: unknown): void {
    if (!this.#mayGoOn || !(error instanceof ImportError || error instanceof AirflowDatabaseError)) throw error
    const { code, message: text, hint } = error
    const later = source === 'airflow-db' ? laterRows() : LATER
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

const LATER = 'once the source is readable, run the import again to add the missing entries (nothing is written twice)'
const laterRows = (): string =>
  `${LATER}; to import only the database, set PLENUM_IMPORT_DSN and run ${plenum('import airflow-db')}`
