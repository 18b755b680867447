/** The built-in test for PostgreSQL and MySQL: logs in and runs `SELECT 1`. */
import { AirflowDatabaseError, onServer, type ServerDsn } from '../../airflow/db/index.ts'
import { databaseFailure, postgresPassword } from './model/database.ts'
import { FAILURES, PASSWORD_NOT_USED, passed, type Verdict } from './model/result.ts'
import { redactError, requireUsed } from './model/secrets.ts'
import { fieldOf, type Subject } from './model/subject.ts'
import { type AttemptOptions, probe } from './reach.ts'

export async function testLogin(
  dsn: ServerDsn,
  subject: Subject,
  caveat: Verdict | undefined,
  limits: AttemptOptions,
): Promise<Verdict> {
  const password = dsn.kind === 'postgres' ? postgresPassword(subject) : 'password'
  try {
    const session = await onServer(
      dsn,
      async (open) => {
        await open.query('SELECT 1')
        return open
      },
      limits.timeoutMs,
    )
    if (session.usedPassword === false && fieldOf(subject, password) !== '') return PASSWORD_NOT_USED
    return caveat ?? requireUsed(subject, passed('logged in and ran SELECT 1'), [password])
  } catch (error) {
    if (!(error instanceof AirflowDatabaseError)) throw error
    const text = limits.showsError ? error.driverMessage?.reveal() : undefined
    if (error.failure !== 'timeout')
      return { ...databaseFailure(error), ...(text && { error: redactError(subject, text) }) }
    const [{ path: host, port }] = dsn.endpoints
    return (await probe({ host, port }, limits)) ?? FAILURES.silent
  }
}
