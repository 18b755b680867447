/**
 * Reads and changes Airflow's own database: finds it, looks at its tables, and gives their rows as they are stored,
 * encrypted ones too. PostgreSQL, MySQL and SQLite behave alike. `sources/read/airflow-db` decrypts the rows and
 * interprets them.
 *
 * Invariant: a database that is opened for reading is not changed. Each change names the row as it was read, and is
 * refused when the row has changed since.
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
