/**
 * The PostgreSQL engine, built on `pg`.
 *
 * Each read runs in a read-only transaction, which protects the database from changes. The session itself is not made
 * read-only, because Airflow's chart can put a pooler (PgBouncer) in front of the database. A pooler would either
 * reject the session setting at startup or apply it to other clients too.
 */
import type { Duplex } from 'node:stream'
import { type ConnectionOptions, checkServerIdentity } from 'node:tls'
import type { Client } from 'pg'
import { textDecoder } from './cells.ts'
import { changeRowsIn } from './change-rows.ts'
import type { Dial, RowChange } from './database.ts'
import { type Endpoint, nameOf, type ServerDsn } from './dsn.ts'
import { readTlsFiles, type TlsMode } from './dsn-tls.ts'
import type { DatabaseReader, ScramSalt, ServerEngine, Session, SqlRow, SqlValue } from './engine.ts'
import { type Attempt, codeOf, failed, failureOf, withDatabaseTimeout } from './failures.ts'
import { postgresCatalogue, postgresIdentity } from './postgres-catalogue.ts'
import { POSTGRES, POSTGRES_BYTES } from './sql.ts'
import type { Shape } from './tables.ts'

const READ_ONLY = 'BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY'
const PASSWORD_REQUESTS = ['authenticationCleartextPassword', 'authenticationMD5Password', 'authenticationSASL']

export class PostgresEngine implements ServerEngine {
  readonly #dsn: ServerDsn
  readonly #attempt: Attempt
  readonly #timeoutMs: number
  readonly #dial: Dial | undefined
  #client: Client | undefined
  #scramSalt: ScramSalt | undefined
  #usedPassword = false

  constructor(dsn: ServerDsn, attempt: Attempt, timeoutMs: number, dial?: Dial) {
    this.#dsn = dsn
    this.#attempt = attempt
    this.#timeoutMs = timeoutMs
    this.#dial = dial
  }

  async read<T>(work: (reader: DatabaseReader) => Promise<T>): Promise<T> {
    return this.#inTransaction(READ_ONLY, async (session) => work(await this.#reader(session)))
  }

  write<T>(work: (session: Session) => Promise<T>): Promise<T> {
    return this.#inTransaction('BEGIN', work)
  }

  change(changes: readonly RowChange[], shape: Shape): Promise<void> {
    return this.write(async (session) => changeRowsIn(await this.#reader(session), changes, shape))
  }

  async close(): Promise<void> {
    const client = this.#client
    this.#client = undefined
    await client?.end()
  }

  async #reader(session: Session): Promise<DatabaseReader> {
    const [row] = await session.query('SHOW server_encoding')
    const hasNoEncoding = row?.['server_encoding'] === 'SQL_ASCII'
    return {
      query: (sql, values) => session.query(sql, values),
      dialect: hasNoEncoding ? POSTGRES_BYTES : POSTGRES,
      decode: textDecoder(),
      identity: () => postgresIdentity(session, this.#attempt.label),
      catalogue: () => postgresCatalogue(session, this.#attempt),
    }
  }

  async #inTransaction<T>(begin: string, work: (session: Session) => Promise<T>): Promise<T> {
    this.#client ??= await this.#connect()
    const client = this.#client
    const session = this.#session(client)
    try {
      await session.query(begin)
      const result = await work(session)
      await session.query('COMMIT')
      return result
    } catch (error) {
      const failure = failureOf(error, this.#attempt)
      // Discard the connection, because its state is unknown. The server rolls back the transaction when the connection
      // closes.
      if (this.#client === client) this.#client = undefined
      await client.end()
      throw failure
    }
  }

  #session(client: Client): Session {
    const cut = (): void => {
      void client.end()
    }
    return {
      scramSalt: this.#scramSalt,
      usedPassword: this.#usedPassword,
      query: async (sql: string, values: readonly SqlValue[] = []): Promise<readonly SqlRow[]> => {
        const work = client.query<Record<string, unknown>>(sql, [...values])
        const { rows } = await withDatabaseTimeout(work, this.#timeoutMs, this.#attempt, cut)
        return rows
      },
    }
  }

  /** Connects to the first endpoint that accepts the login. If all fail, throws the last error. */
  async #connect(): Promise<Client> {
    let last: unknown
    for (const endpoint of this.#dsn.endpoints) {
      try {
        return await this.#connectTo(endpoint)
      } catch (error) {
        last = error
      }
    }
    throw last
  }

  async #connectTo(endpoint: Endpoint): Promise<Client> {
    const { mode } = this.#dsn.tls
    const isPlain = mode === 'disable' || endpoint.kind === 'socket'
    try {
      return await this.#tryConnect(endpoint, isPlain ? 'disable' : mode)
    } catch (error) {
      if (!(error instanceof NoTlsError)) throw error
      if (mode !== 'prefer') throw failed('no-tls', this.#attempt)
      return this.#tryConnect(endpoint, 'disable')
    }
  }

  async #tryConnect(endpoint: Endpoint, mode: TlsMode): Promise<Client> {
    const { user, password, database, options } = this.#dsn
    const { Client } = (await import('pg')).default
    const dial = this.#dial
    const client = new Client({
      ...(dial && { stream: () => asSocket(dial(endpoint)) }),
      host: endpoint.path,
      port: endpoint.port,
      database,
      ...(user === undefined ? {} : { user }),
      ...(password === undefined ? {} : { password }),
      ...(options === undefined ? {} : { options }),
      application_name: 'plenum',
      keepAlive: true,
      // Make the driver's timeout slightly longer than Plenum's. Plenum's timeout then fires first and produces an
      // error with a code. The driver's timeout still closes the socket.
      connectionTimeoutMillis: this.#timeoutMs + 100,
      ssl: this.#tlsOptions(mode, endpoint.path),
    })
    const forget = (): void => {
      if (this.#client === client) this.#client = undefined
    }
    // Without an error listener, a lost connection would crash the process.
    client.on('error', forget).on('end', forget)
    for (const request of PASSWORD_REQUESTS) client.connection.on(request, () => (this.#usedPassword = true))
    client.connection.on('authenticationSASLContinue', ({ data }: { data: string }) => {
      const [, salt, iterations] = /,s=([A-Za-z\d+/=]+),i=(\d+)/.exec(data) ?? []
      this.#scramSalt = salt === undefined ? undefined : { salt, iterations: Number(iterations) }
    })
    try {
      await withDatabaseTimeout(client.connect(), this.#timeoutMs, this.#attempt, () => undefined)
      return client
    } catch (error) {
      // Do not wait for the connection to close. A server that never responded will not respond now either, and the
      // driver closes the socket itself.
      void client.end()
      throw this.#connectFailure(error, endpoint)
    }
  }

  #connectFailure(error: unknown, endpoint: Endpoint): Error {
    if (error instanceof Error && codeOf(error) === undefined) {
      // `pg` has no codes for these two errors, so match their messages. test/features/import/airflow-db.test.ts checks
      // that the messages have not changed.
      if (error.message === 'The server does not support SSL connections') return new NoTlsError()
      if (error.message.startsWith('SASL:')) return failed('login', this.#attempt)
    }
    const message = error instanceof Error ? error.message : ''
    // PgBouncer uses one code for all its errors, so check the message too.
    if (codeOf(error) === '08P01' && /auth(?:entication)? failed|no such user|wrong password type/i.test(message))
      return failed('login', this.#attempt)
    if (codeOf(error) === '28000' && message.includes('pg_hba.conf')) return failed('origin', this.#attempt)
    const label =
      this.#dsn.endpoints.length === 1 ? this.#attempt.label : `${this.#attempt.label} (${nameOf(endpoint)})`
    return failureOf(error, { ...this.#attempt, label })
  }

  #tlsOptions(mode: TlsMode, host: string): false | ConnectionOptions {
    if (mode === 'disable') return false
    return {
      rejectUnauthorized: mode === 'verify-ca' || mode === 'verify-full',
      // Check the certificate against the URL's host explicitly. If the host is an IP address, Node would otherwise
      // check against "localhost".
      checkServerIdentity: (_, cert) => (mode === 'verify-full' ? checkServerIdentity(host, cert) : undefined),
      ...readTlsFiles(this.#dsn.tls),
    }
  }
}

/** Adds the methods of a TCP socket that `pg` calls. */
function asSocket(stream: Duplex): Duplex {
  const connect = (): void => queueMicrotask(() => stream.emit('connect'))
  return Object.assign(stream, { connect, setNoDelay: () => stream, setKeepAlive: () => stream })
}

/** Thrown if the server responds that it does not support TLS. */
class NoTlsError extends Error {
  override readonly name = 'NoTlsError'
}
