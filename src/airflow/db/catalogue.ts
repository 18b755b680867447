/** What a database reports about its own tables. */

/** What an engine's catalogue says, in its own order; a table that is not there has no columns. */
export interface Catalogue {
  /** The schema (MySQL: the database) in which the tables are. */
  readonly schema: string | undefined
  readonly connection: readonly string[]
  readonly variable: readonly string[]
  /** Whether there is a table `team` that this user may read. Airflow 3.1 keeps the names of teams there. */
  readonly hasTeams: boolean
  /** The revision that alembic keeps, where it may be read. */
  readonly revision: string | undefined
}
