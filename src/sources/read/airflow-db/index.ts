/**
 * `plenum import airflow-db`: Airflow's database as a source. `src/airflow/db` reads the rows; this folder decrypts
 * them and turns them into connections and variables.
 */
export { readAirflowDatabase } from './read-database.ts'
export { createRowReader, type RowReader } from './row-reader.ts'
