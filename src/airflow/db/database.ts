/**
 * The interface to Airflow's database: the tables `connection` and `variable`, read in one consistent state and changed
 * in one transaction.
 *
 * Invariant: reading changes nothing; for SQLite not even a file beside the database is written. The drivers' own error
 * texts may quote rows, statements and users, and never leave this folder: each failure is an `AirflowDatabaseError`
 * with a code.
 */
import type { AirflowLines } from './airflow-line.ts'
import type { DatabaseTarget } from './dsn.ts'

export type TableName = 'connection' | 'variable'

/** The flags as booleans on every engine; text as text, ciphertext stays ciphertext. */
export type Columns = Readonly<Record<string, string | number | boolean | null>>

export interface RawRow {
  readonly table: TableName
  readonly rowId: number
  /** conn_id, or key. */
  readonly key: string
  /** The columns that Plenum knows and this database has, without `id`. */
  readonly columns: Columns
  /** The name of the row's team, where the row has only its id (Airflow 3.1). */
  readonly team?: string | undefined
  /** Columns whose bytes are not text. In `columns` they have a digest, which only shows whether they changed. */
  readonly unreadable?: readonly string[] | undefined
}

export interface RowChange {
  readonly table: TableName
  readonly rowId: number
  /** The row as it must still be. Undefined: there must be no such row. */
  readonly before: Columns | undefined
  /** The row as it is to be. Undefined: it is deleted. */
  readonly after: Columns | undefined
}

export interface DatabaseOptions {
  readonly target: DatabaseTarget
  /** `write` is for `--finish` alone. */
  readonly access: 'read' | 'write'
  /** Time limit for connecting and for each statement, in ms. Default 15 s. */
  readonly timeoutMs?: number
  /** For the Python that writes to an SQLite file. Default: the variables of this process. */
  readonly env?: NodeJS.ProcessEnv | undefined
}

export interface DatabaseDescription {
  /** The versions whose tables look like these. */
  readonly airflow: AirflowLines
  /** Sentences for the report, the one about `airflow` among them. */
  readonly facts: readonly string[]
}

/** Identifies a database, even if two are reached by the same name, or one by two names. */
export interface DatabaseIdentity {
  readonly id: string
  /** The target's label. */
  readonly label: string
}

export interface AirflowDatabase {
  readonly target: DatabaseTarget
  describe(): Promise<DatabaseDescription>
  identity(): Promise<DatabaseIdentity>
  /** Gives all connections, then all variables, each ordered by row id. All are of the same moment. */
  readRows(onRows: (rows: readonly RawRow[]) => void, signal?: AbortSignal): Promise<void>
  /**
   * Calls `onNotify` when the tables change; PostgreSQL alone can do so, see `NOTIFY_SQL`. It is also called when the
   * channel was lost, as something may have changed meanwhile. The next `readRows` brings a lost channel back.
   */
  listen?(onNotify: () => void): Promise<void>
  /**
   * Makes all changes or none. @throws {AirflowDatabaseError} 'finish-row-changed' when a row is no longer as `before`
   * says: then nothing was changed.
   */
  changeRows(changes: readonly RowChange[]): Promise<void>
  close(): Promise<void>
}
