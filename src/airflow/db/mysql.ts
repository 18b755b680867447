/**
 * The MySQL and MariaDB engine, built on `mysql2`. Airflow's tables use InnoDB, so a transaction sees a consistent
 * snapshot.
 *
 * Values are never interpolated into SQL: every statement with values is prepared on the server.
 */
import type { SslOptions } from 'mysql2'
import type { Connection, RowDataPacket } from 'mysql2/promise'
import { AirflowDatabaseError } from './errors.ts'
import { textDecoder } from './cells.ts'
import { changeRowsIn } from './change-rows.ts'
import type { Dial, RowChange } from './database.ts'
import type { ServerDsn } from './dsn.ts'
import { readTlsFiles, type TlsMode } from './dsn-tls.ts'
import type { DatabaseReader, ServerEngine, Session, SqlRow, SqlValue } from './engine.ts'
import { type Attempt, codeOf, failureOf, withDatabaseTimeout } from './failures.ts'
import { MYSQL } from './sql.ts'
import type { Shape } from './tables.ts'
import type { Catalogue } from './catalogue.ts'

const BEGIN_READ = ['SET TRANSACTION ISOLATION LEVEL REPEATABLE READ', 'START TRANSACTION READ ONLY']
const BEGIN_WRITE = ['START TRANSACTION']

export class MysqlEngine implements ServerEngine {
  readonly #dsn: ServerDsn
  readonly #attempt: Attempt
  readonly #timeoutMs: number
  readonly #dial: Dial | undefined
  #connection: Connection | undefined

  constructor(dsn: ServerDsn, attempt: Attempt, timeoutMs: number, dial?: Dial) {
    this.#dsn = dsn
    this.#attempt = { ...attempt, schema: attempt.schema ?? dsn.database }
    this.#timeoutMs = timeoutMs
    this.#dial = dial
  }

  read<T>(work: (reader: DatabaseReader) => Promise<T>): Promise<T> {
    return this.#inTransaction(BEGIN_READ, (session) =>
      work({ ...this.#reader(session), catalogue: () => mysqlCatalogue(session, this.#attempt) }),
    )
  }

  write<T>(work: (session: Session) => Promise<T>): Promise<T> {
    return this.#inTransaction(BEGIN_WRITE, work)
  }

  change(changes: readonly RowChange[], shape: Shape): Promise<void> {
    return this.write((session) => changeRowsIn(this.#reader(session), changes, shape))
  }

  async close(): Promise<void> {
    const connection = this.#connection
    this.#connection = undefined
    await connection?.end()
  }

  #reader(session: Session): Omit<DatabaseReader, 'catalogue'> {
    return {
      query: (sql, values) => session.query(sql, values),
      dialect: MYSQL,
      decode: textDecoder(),
      identity: () => mysqlIdentity(session),
    }
  }

  async #inTransaction<T>(begin: readonly string[], work: (session: Session) => Promise<T>): Promise<T> {
    this.#connection ??= await this.#connect()
    const connection = this.#connection
    const session = this.#session(connection)
    try {
      for (const statement of begin) await session.query(statement)
      const result = await work(session)
      await session.query('COMMIT')
      return result
    } catch (error) {
      // Discard the connection, because its state is unknown. The server rolls back the transaction when the connection
      // closes.
      if (this.#connection === connection) this.#connection = undefined
      connection.destroy()
      throw failureOf(error, this.#attempt)
    }
  }

  #session(connection: Connection): Session {
    return {
      query: async (sql: string, values: readonly SqlValue[] = []): Promise<readonly SqlRow[]> => {
        // Prepare only statements that have parameters. Older servers cannot prepare statements that start or end a
        // transaction.
        const work =
          values.length === 0
            ? connection.query<RowDataPacket[]>(sql)
            : connection.execute<RowDataPacket[]>(sql, [...values])
        const [rows] = await withDatabaseTimeout(work, this.#timeoutMs, this.#attempt, () => connection.destroy())
        return Array.isArray(rows) ? rows : []
      },
    }
  }

  async #connect(): Promise<Connection> {
    const { mode } = this.#dsn.tls
    const isPlain = mode === 'disable' || this.#dsn.endpoints[0].kind === 'socket'
    try {
      return await this.#tryConnect(isPlain ? 'disable' : mode)
    } catch (error) {
      const hasNoTls = codeOf(error) === 'HANDSHAKE_NO_SSL_SUPPORT'
      if (!hasNoTls || mode !== 'prefer') throw failureOf(error, this.#attempt)
    }
    try {
      return await this.#tryConnect('disable')
    } catch (error) {
      throw failureOf(error, this.#attempt)
    }
  }

  async #tryConnect(mode: TlsMode): Promise<Connection> {
    const { user, password, database, endpoints } = this.#dsn
    const [{ kind, path, port }] = endpoints
    const { createConnection } = await import('mysql2/promise')
    const connection = await createConnection({
      ...(kind === 'socket' ? { socketPath: path } : { host: path, port }),
      ...(this.#dial && { stream: this.#dial(endpoints[0]) }),
      database,
      ...(user === undefined ? {} : { user }),
      ...(password === undefined ? {} : { password }),
      ...this.#tlsOptions(mode),
      // Without TLS, MySQL 8 needs the password encrypted with its key. Airflow's drivers ask for that key too.
      allowPublicKeyRetrieval: true,
      charset: 'utf8mb4',
      connectTimeout: this.#timeoutMs,
      supportBigNumbers: true,
      dateStrings: true,
    })
    connection.on('error', () => {
      // There is no need to report the error here, because the next statement fails and reports it.
      if (this.#connection === connection) this.#connection = undefined
    })
    return connection
  }

  #tlsOptions(mode: TlsMode): { ssl?: SslOptions } {
    if (mode === 'disable') return {}
    const files = readTlsFiles(this.#dsn.tls)
    if (mode === 'verify-full' && isAddress(this.#dsn.endpoints[0].path)) throw needsName(this.#attempt)
    const isVerified = mode === 'verify-ca' || mode === 'verify-full'
    return {
      ssl: {
        rejectUnauthorized: isVerified,
        ...(mode === 'verify-full' ? { verifyIdentity: true } : {}),
        ...files,
      },
    }
  }
}

function isAddress(host: string): boolean {
  return host.includes(':') || /^[\d.]+$/.test(host)
}

/**
 * Creates the error for a URL that combines `verify-full` with an IP address as the host. Plenum rejects such a URL,
 * because the driver would check the certificate against "localhost" instead of the IP address.
 */
function needsName({ label }: Attempt): AirflowDatabaseError {
  return new AirflowDatabaseError(
    'import-database-tls',
    `${label}: cannot verify the server certificate when connecting by IP address`,
    {
      hint: "use the host name from the server's certificate in the URL",
    },
  )
}

const NAMES = `SHOW GLOBAL VARIABLES WHERE Variable_name IN ('server_uuid', 'server_uid', 'hostname', 'port', 'datadir')`

/**
 * Returns an identifier for the server. MySQL and MariaDB 10.10 or later have a unique id. Older servers are identified
 * by host name, port and data folder.
 */
async function mysqlIdentity(session: Session): Promise<string> {
  const rows = await session.query(NAMES)
  const names = new Map(rows.map((row) => [String(row['Variable_name']), String(row['Value'])]))
  const own = names.get('server_uuid') ?? names.get('server_uid')
  return `mysql ${own ?? ['hostname', 'port', 'datadir'].map((name) => names.get(name)).join(' ')}`
}

const COLUMNS = `
SELECT table_name AS tab, column_name AS col FROM information_schema.columns
WHERE table_schema = ? AND table_name IN ('connection', 'variable', 'team', 'alembic_version')
ORDER BY table_name, ordinal_position`

/**
 * Reads the columns of Airflow's tables. `information_schema` lists only the tables that this user can access. If a
 * table is not listed, it is queried directly. The resulting error shows whether the table or the permission is
 * missing.
 */
async function mysqlCatalogue(session: Session, attempt: Attempt): Promise<Catalogue> {
  const schema = attempt.schema ?? ''
  const all = await session.query(COLUMNS, [schema])
  const columnsOf = (table: string): string[] => all.filter(({ tab }) => tab === table).map(({ col }) => String(col))
  const place = MYSQL.quote(schema)
  for (const table of ['connection', 'variable'] as const) {
    if (columnsOf(table).length === 0) await session.query(`SELECT 1 FROM ${place}.${MYSQL.quote(table)} LIMIT 0`)
  }
  const teams = columnsOf('team')
  return {
    schema,
    connection: columnsOf('connection'),
    variable: columnsOf('variable'),
    hasTeams: teams.includes('id') && teams.includes('name'),
    revision: columnsOf('alembic_version').length === 0 ? undefined : await revisionIn(session, place),
  }
}

async function revisionIn(session: Session, place: string): Promise<string | undefined> {
  const [row] = await session.query(`SELECT version_num FROM ${place}.alembic_version LIMIT 1`)
  const revision = row?.['version_num']
  return typeof revision === 'string' ? revision : undefined
}
