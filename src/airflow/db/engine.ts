/**
 * What `open.ts` needs from a database engine. There are three implementations: `postgres.ts`, `mysql.ts` and
 * `sqlite.ts`.
 *
 * They throw only `AirflowDatabaseError`s.
 */
import type { Decode } from './cells.ts'
import type { RowChange } from './database.ts'
import type { Dialect } from './sql.ts'
import type { Shape } from './tables.ts'
import type { Catalogue } from './catalogue.ts'

export type SqlValue = string | number | boolean | null

export type SqlRow = Readonly<Record<string, unknown>>

/** What a server sends of a SCRAM verifier at login. `salt` is base64. */
export interface ScramSalt {
  readonly salt: string
  readonly iterations: number
}

export interface Session {
  /** Only after a PostgreSQL login with SCRAM. */
  readonly scramSalt?: ScramSalt | undefined
  /** Only for PostgreSQL: false if the server did not ask for a password, as with `trust` in pg_hba.conf. */
  readonly usedPassword?: boolean
  query(sql: string, values?: readonly SqlValue[]): Promise<readonly SqlRow[]>
}

export interface DatabaseReader extends Session {
  readonly dialect: Dialect
  readonly decode: Decode
  /** A text that identifies the server and the database on it, without the schema; for SQLite the path of the file. */
  identity(): Promise<string>
  /** @throws {AirflowDatabaseError} 'import-database-permission' when the tables are there and may not be read. */
  catalogue(): Promise<Catalogue>
}

export interface Engine {
  /**
   * Runs `work` in one transaction that cannot change anything and sees the state of one moment. Connects again when
   * the connection was lost, and cuts it when a statement takes too long.
   */
  read<T>(work: (reader: DatabaseReader) => Promise<T>): Promise<T>
  /**
   * Makes all changes or none. Compares and writes under a lock.
   * @throws {AirflowDatabaseError} 'finish-row-changed'
   */
  change(changes: readonly RowChange[], shape: Shape): Promise<void>
  listen?(onNotify: () => void): Promise<void>
  close(): Promise<void>
}

export interface ServerEngine extends Engine {
  /** Runs `work` in one transaction that may change anything. */
  write<T>(work: (session: Session) => Promise<T>): Promise<T>
}
