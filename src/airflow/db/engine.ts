/**
 * The interface that `open.ts` requires from a database engine. It is implemented by `postgres.ts`, `mysql.ts` and
 * `sqlite.ts`.
 *
 * Implementations throw only `AirflowDatabaseError`.
 */
import type { Decode } from './cells.ts'
import type { RowChange } from './database.ts'
import type { Dialect } from './sql.ts'
import type { Shape } from './tables.ts'
import type { Catalogue } from './catalogue.ts'

export type SqlValue = string | number | boolean | null

export type SqlRow = Readonly<Record<string, unknown>>

/** The SCRAM hashing parameters that the server sends to a client at login. `salt` is base64. */
export interface ScramSalt {
  readonly salt: string
  readonly iterations: number
}

export interface Session {
  /** Set only after a PostgreSQL login with SCRAM. */
  readonly scramSalt?: ScramSalt | undefined
  /** Only for PostgreSQL: false if the server did not ask for a password, as with `trust` in pg_hba.conf. */
  readonly usedPassword?: boolean
  query(sql: string, values?: readonly SqlValue[]): Promise<readonly SqlRow[]>
}

export interface DatabaseReader extends Session {
  readonly dialect: Dialect
  readonly decode: Decode
  /**
   * Returns a string that identifies the server and the database. The string does not include the schema. For SQLite,
   * it is based on the file path.
   */
  identity(): Promise<string>
  /**
   * Reads the columns of Airflow's tables.
   * @throws {AirflowDatabaseError} 'import-database-permission' if the tables exist but this user cannot read them.
   */
  catalogue(): Promise<Catalogue>
}

export interface Engine {
  /**
   * Runs `work` in a read-only transaction that sees one consistent snapshot. Reconnects if the connection was lost,
   * and closes the connection if a statement times out.
   */
  read<T>(work: (reader: DatabaseReader) => Promise<T>): Promise<T>
  /**
   * Applies all changes atomically. Each row is compared and written under a lock.
   * @throws {AirflowDatabaseError} 'finish-row-changed'
   */
  change(changes: readonly RowChange[], shape: Shape): Promise<void>
  close(): Promise<void>
}

export interface ServerEngine extends Engine {
  /** Runs `work` in a read-write transaction. */
  write<T>(work: (session: Session) => Promise<T>): Promise<T>
}
