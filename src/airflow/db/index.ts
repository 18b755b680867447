/**
 * Locates, reads and changes Airflow's metadata database, with the same behaviour on PostgreSQL, MySQL and SQLite. Rows
 * are returned still encrypted. `sources/read/airflow-db` decrypts and interprets them.
 *
 * Invariant: a database that is opened for reading is never changed. To change a row, the caller passes the values that
 * it read earlier. The write is rejected if the row no longer has those values.
 */
export { EMPTIED_DESCRIPTION, emptiedColumns, isEmptied } from './emptied-row.ts'
export type {
  AirflowDatabase,
  Columns,
  DatabaseIdentity,
  DatabaseOptions,
  Dial,
  RawRow,
  RowChange,
} from './database.ts'
export { type DatabaseKind, type DatabaseTarget, parseDsn, readDsn, type ServerDsn } from './dsn.ts'
export { connectionDsn } from './connection-dsn.ts'
export type { ScramSalt, Session } from './engine.ts'
export { AirflowDatabaseError, type Failure } from './errors.ts'
export { codeOf } from './failures.ts'
export { airflowHomeSettings } from './home-settings.ts'
export { openAirflowDatabase } from './open.ts'
export { onServer, type ServerLogin } from './statements.ts'
