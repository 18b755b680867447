/**
 * Finds Airflow's tables and columns in PostgreSQL's system catalogue. Every user can read the catalogue, so a missing
 * permission can be distinguished from a missing table.
 */
import { AirflowDatabaseError } from './errors.ts'
import type { Session, SqlRow } from './engine.ts'
import { type Attempt, failed } from './failures.ts'
import { KNOWN_COLUMNS } from './tables.ts'
import type { Catalogue } from './catalogue.ts'

const COLUMNS = `
SELECT n.nspname AS schema, c.relname AS "table", a.attname AS "column", pg_table_is_visible(c.oid) AS visible,
       has_schema_privilege(n.oid, 'USAGE') AND has_column_privilege(c.oid, a.attnum, 'SELECT') AS readable
FROM pg_catalog.pg_class c
JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
WHERE c.relname IN ('connection', 'variable', 'team', 'alembic_version') AND c.relkind IN ('r', 'p', 'v')
  AND n.nspname NOT IN ('pg_catalog', 'information_schema')
ORDER BY c.oid, a.attnum`

export async function postgresCatalogue(session: Session, attempt: Attempt): Promise<Catalogue> {
  const all = (await session.query(COLUMNS)).map(found)
  const schema = attempt.schema ?? defaultSchema(all, attempt)
  const own = all.filter((column) => column.schema === schema)
  const readable = (table: string): string[] =>
    own.filter((column) => column.table === table && column.readable).map(({ column }) => column)
  const isDenied = (['connection', 'variable'] as const).some((table) =>
    own.some(
      (column) => column.table === table && !column.readable && ['id', ...KNOWN_COLUMNS[table]].includes(column.column),
    ),
  )
  if (isDenied) throw failed('permission', { ...attempt, schema })
  const hasTeams = readable('team').includes('id') && readable('team').includes('name')
  return {
    schema,
    connection: readable('connection'),
    variable: readable('variable'),
    hasTeams,
    revision: readable('alembic_version').includes('version_num') ? await revisionIn(session, schema) : undefined,
  }
}

/**
 * Identifies the database by its OID and its cluster's system identifier. Neither value depends on the database's name,
 * host or port. Some hosted servers hide the system identifier, in which case `label` is used instead.
 */
export async function postgresIdentity(session: Session, label: string): Promise<string> {
  const [may] = await session.query(`SELECT has_function_privilege('pg_control_system()', 'execute')::text AS may`)
  if (String(may?.['may']) !== 'true') return `postgres ${label}`
  const [row] = await session.query(
    'SELECT system_identifier::text AS cluster, oid::text AS database FROM pg_control_system(), pg_database WHERE datname = current_database()',
  )
  return `postgres ${String(row?.['cluster'])} ${String(row?.['database'])}`
}

interface FoundColumn {
  readonly schema: string
  readonly table: string
  readonly column: string
  readonly visible: boolean
  readonly readable: boolean
}

function found(row: SqlRow): FoundColumn {
  return {
    schema: String(row['schema']),
    table: String(row['table']),
    column: String(row['column']),
    visible: row['visible'] === true,
    readable: row['readable'] === true,
  }
}

/**
 * Returns the schema that contains Airflow's tables. Tries the search path first, then `public`. The fallback is needed
 * because PostgreSQL drops a schema from the search path if the user lacks the USAGE privilege on that schema.
 */
function defaultSchema(all: readonly FoundColumn[], attempt: Attempt): string {
  const places = all.filter(({ table }) => table === 'connection')
  const visible = places.find((place) => place.visible)
  if (visible !== undefined) return visible.schema
  const publicPlace = places.find(({ schema }) => schema === 'public')
  if (publicPlace !== undefined) return publicPlace.schema
  if (places.length === 0) throw failed('tables', attempt)
  const names = [...new Set(places.map(({ schema }) => JSON.stringify(schema)))].join(', ')
  throw new AirflowDatabaseError(
    'import-database-tables',
    `${attempt.label}: Airflow's tables are not in the default schema`,
    {
      hint: `pass --schema; schemas with matching tables: ${names}`,
    },
  )
}

async function revisionIn(session: Session, schema: string): Promise<string | undefined> {
  const [row] = await session.query(`SELECT version_num FROM "${schema.replaceAll('"', '""')}".alembic_version LIMIT 1`)
  const revision = row?.['version_num']
  return typeof revision === 'string' ? revision : undefined
}
