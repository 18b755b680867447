/** The built-in test for PostgreSQL and MySQL: logs in and runs `SELECT 1`. */
import { AirflowDatabaseError, onServer, type ServerDsn } from '../../airflow/db/index.ts'
import { databaseFailure } from './model/database.ts'
import { FAILURES, PASSWORD_NOT_USED, passed, type Verdict } from './model/result.ts'
import { type Limits, probe } from './reach.ts'

export async function testLogin(dsn: ServerDsn, hasPassword: boolean, limits: Limits): Promise<Verdict> {
  try {
    const session = await onServer(
      dsn,
      async (open) => {
        await open.query('SELECT 1')
        return open
      },
      limits.timeoutMs,
    )
    return session.usedPassword === false && hasPassword ? PASSWORD_NOT_USED : passed('logged in and ran SELECT 1')
  } catch (error) {
    if (!(error instanceof AirflowDatabaseError)) throw error
    if (error.failure !== 'timeout') return databaseFailure(error)
    const [{ path: host, port }] = dsn.endpoints
    return (await probe({ host, port }, limits)) ?? FAILURES.silent
  }
}
