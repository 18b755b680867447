/** Converts an Airflow connection for PostgreSQL or MySQL to the parameters for logging in over TCP. Pure. */
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { ServerDsn } from './dsn.ts'
import { mysqlTls, postgresTls } from './dsn-tls.ts'

/**
 * Builds the login parameters. `fields` contains the connection's fields by dotted name, such as `extra.ssl.ca`.
 * @throws {AirflowDatabaseError} 'import-dsn' for an unknown TLS mode
 */
export function connectionDsn(kind: ServerDsn['kind'], fields: ReadonlyMap<string, Sensitive<string>>): ServerDsn {
  const field = (name: string): string => fields.get(name)?.reveal() ?? ''
  const isPostgres = kind === 'postgres'
  const extra = [...fields.keys()].filter((name) => name.startsWith('extra.ssl'))
  const query = new URLSearchParams(
    Object.fromEntries(extra.map((name) => [name.slice('extra.'.length).replace('.', '_'), field(name)])),
  )
  return {
    kind,
    user: field('login'),
    password: field('password'),
    endpoints: [{ kind: 'tcp', path: field('host'), port: Number(field('port')) || (isPostgres ? 5432 : 3306) }],
    database: field('schema'),
    tls: (isPostgres ? postgresTls : mysqlTls)(query),
    options: undefined,
  }
}
