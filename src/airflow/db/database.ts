/**
 * The interface to the `connection` and `variable` tables of Airflow's database. The tables are read as one consistent
 * snapshot and changed in one transaction.
 *
 * Invariant: reading changes nothing. For SQLite, it does not even create a file next to the database. Callers never
 * see a driver's error message, which may quote rows, statements and user names. Every failure is an
 * `AirflowDatabaseError` with a code.
 */
import type { Duplex } from 'node:stream'
import type { AirflowLines } from './airflow-line.ts'
import type { DatabaseTarget, Endpoint } from './dsn.ts'

export type TableName = 'connection' | 'variable'

/** A row's values by column name. Flags are booleans on every engine, and encrypted values stay encrypted. */
export type Columns = Readonly<Record<string, string | number | boolean | null>>

export interface RawRow {
  readonly table: TableName
  readonly rowId: number
  /** The conn_id of a connection, or the key of a variable. */
  readonly key: string
  /** The row's values. Includes only the columns that Plenum supports, and omits `id`. */
  readonly columns: Columns
  /** The name of the row's team. Used for Airflow 3.1, where the row itself has only a team id. */
  readonly team?: string | undefined
  /**
   * The columns whose bytes are not valid text. For each of these, `columns` contains a digest instead of the value.
   * The digest can be used only to detect changes.
   */
  readonly unreadable?: readonly string[] | undefined
}

export interface RowChange {
  readonly table: TableName
  readonly rowId: number
  /** The expected current values of the row. Undefined means that the row must not exist. */
  readonly before: Columns | undefined
  /** The new values of the row. Undefined deletes the row. */
  readonly after: Columns | undefined
  /** Lets the database number an inserted row. After a reset, `rowId` may be in use, or be assigned later. */
  readonly takesNewId?: boolean
}

/** Opens a connection to a server that this machine cannot reach directly. */
export type Dial = (endpoint: Endpoint) => Duplex

export interface DatabaseOptions {
  readonly target: DatabaseTarget
  /** Only `import finish` needs `write` access. */
  readonly access: 'read' | 'write'
  /** Time limit for connecting and for each statement, in ms. Default 15 s. */
  readonly timeoutMs?: number
  readonly dial?: Dial | undefined
  /** Runs at the end of `close`, to release what `dial` needs. */
  readonly onClosed?: (() => Promise<void>) | undefined
}

export interface DatabaseDescription {
  /** The Airflow versions that match the database schema. */
  readonly airflow: AirflowLines
  /** Facts about the database to show in the report, including the detected Airflow version. */
  readonly facts: readonly string[]
}

/**
 * Identifies a database without relying on its network address. The same address can lead to different databases, and
 * one database can have several addresses.
 */
export interface DatabaseIdentity {
  readonly id: string
  /** The display name of the database, from `DatabaseTarget.label`. */
  readonly label: string
}

export interface AirflowDatabase {
  readonly target: DatabaseTarget
  describe(): Promise<DatabaseDescription>
  identity(): Promise<DatabaseIdentity>
  /**
   * Passes all connections and then all variables to `onRows`, each ordered by row id. All rows come from one snapshot.
   */
  readRows(onRows: (rows: readonly RawRow[]) => void, signal?: AbortSignal): Promise<void>
  /**
   * Applies all changes atomically.
   * @throws {AirflowDatabaseError} 'finish-row-changed' if a row no longer matches `before`, in which case nothing was
   * changed.
   */
  changeRows(changes: readonly RowChange[]): Promise<void>
  close(): Promise<void>
}
