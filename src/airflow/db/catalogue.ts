/** The information about Airflow's tables that is read from a database's system catalogue. */

/** The columns of Airflow's tables, in the order that the database reports them. A missing table has no columns. */
export interface Catalogue {
  /** The schema (in MySQL, the database) that contains the tables. */
  readonly schema: string | undefined
  readonly connection: readonly string[]
  readonly variable: readonly string[]
  /** Whether a `team` table exists and this user can read it. Airflow 3.1 stores team names in that table. */
  readonly hasTeams: boolean
  /** The Alembic revision, if this user can read it. */
  readonly revision: string | undefined
}
