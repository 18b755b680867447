/**
 * Reads and changes Airflow's metadata database: locates it, inspects its tables, and returns the rows as stored,
 * without decrypting them. PostgreSQL, MySQL and SQLite behave the same. `sources/read/airflow-db` decrypts and
 * interprets the rows.
 *
 * Invariant: a database that is opened for reading is never changed. Each change includes the row as it was read, and
 * is rejected if the row has changed since.
 */
export { EMPTIED_DESCRIPTION, emptiedColumns, isEmptied } from './emptied-row.ts'
export type { AirflowDatabase, Columns, DatabaseIdentity, DatabaseOptions, RawRow, RowChange } from './database.ts'
export { type DatabaseKind, type DatabaseTarget, parseDsn, readDsn, type ServerDsn } from './dsn.ts'
export { connectionDsn } from './connection-dsn.ts'
export type { ScramSalt, Session } from './engine.ts'
export { AirflowDatabaseError, type Failure } from './errors.ts'
export { codeOf } from './failures.ts'
export { airflowHomeSettings } from './home-settings.ts'
export { NOTIFY_SQL } from './notify.ts'
export { openAirflowDatabase } from './open.ts'
export { onServer } from './statements.ts'
