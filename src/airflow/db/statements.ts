/**
 * Runs statements on any PostgreSQL or MySQL server, with the same TLS handling, timeouts and errors as for Airflow's
 * database.
 */
import type { Dial } from './database.ts'
import { labelOf, type ServerDsn } from './dsn.ts'
import type { Session } from './engine.ts'
import { MysqlEngine } from './mysql.ts'
import { PostgresEngine } from './postgres.ts'

export interface ServerLogin extends ServerDsn {
  readonly dial?: Dial | undefined
}

const TIMEOUT_MS = 30_000

/**
 * Opens a connection and runs `work` in one transaction.
 * @throws {AirflowDatabaseError} with a message that never quotes a statement.
 */
export async function onServer<T>(
  dsn: ServerLogin,
  work: (session: Session) => Promise<T>,
  timeoutMs: number = TIMEOUT_MS,
): Promise<T> {
  const attempt = { label: labelOf(dsn), access: 'write', schema: undefined } as const
  const engine = new (dsn.kind === 'postgres' ? PostgresEngine : MysqlEngine)(dsn, attempt, timeoutMs, dsn.dial)
  try {
    return await engine.write(work)
  } finally {
    await engine.close()
  }
}
