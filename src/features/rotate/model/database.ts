/**
 * Rotates the password of a PostgreSQL or MySQL user.
 *
 * A team decides where its connection points, and the operator's machine connects. So nothing of that machine may vouch
 * for a login: no socket, client certificate, password file or trusted address. The administrator's password goes only
 * where its own connection points, and changes only the users that the rule names.
 */
import { randomBytes } from 'node:crypto'
import {
  AirflowDatabaseError,
  mysqlTls,
  onServer,
  postgresTls,
  type ServerDsn,
  type Session,
} from '../../../airflow/db/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { STATEMENTS } from './passwords.ts'
import { type Credential, ProviderError, RejectedError, type Rotator } from './rotator.ts'

/** The fields of a connection by their dotted names. */
export type Connection = ReadonlyMap<string, Sensitive<string>>

interface Database {
  readonly kind: ServerDsn['kind']
  readonly connection: Connection
  readonly admin: Connection | undefined
  readonly users: readonly string[]
}

export function databaseRotator({ kind, connection, admin: adminConnection, users }: Database): Rotator {
  const own = dsnOf(kind, connection)
  const admin = adminConnection && dsnOf(kind, adminConnection)
  if (admin !== undefined) requireInCharge(admin, own, users)
  const statements = STATEMENTS[kind]
  const as = ({ login, value }: Credential): ServerDsn => ({ ...own, user: login, password: value.reveal() })
  const test = (credential: Credential): Promise<void> => run(as(credential), async () => undefined)
  const accepts = (credential: Credential): Promise<boolean> =>
    test(credential).then(
      () => true,
      (error: Error) => {
        if (error instanceof RejectedError) return false
        throw error
      },
    )
  const setPassword = async (by: ServerDsn, { login, value }: Credential): Promise<void> => {
    const refusal = await run(by, (session) => statements.setPassword(session, admin && login, value.reveal()))
    if (refusal !== undefined) throw new ProviderError(refusal)
  }
  const requirePasswordsChecked = async (old: Credential): Promise<void> => {
    if (await accepts(scrambled(old))) throw new ProviderError('the database lets this machine in with any password')
  }
  const verify = (one: Credential): Promise<void> => test(one).then(() => requirePasswordsChecked(one))
  if (admin === undefined)
    return {
      test,
      verify,
      check: verify,
      async set({ old, next }) {
        // After a lost answer the old password no longer works.
        if (!(await accepts(next))) await setPassword(as(old), next)
      },
    }
  const set: Rotator['set'] = ({ next }) => setPassword(admin, next)
  if (users.length === 1) return { test, set, check: requirePasswordsChecked }
  const sessions = ({ login }: Credential) => run(admin, (session) => statements.sessions(session, login))
  return {
    test,
    set,
    sessions,
    check: (old) => sessions(old).then(() => requirePasswordsChecked(old)),
    retire: (old) => setPassword(admin, scrambled(old)),
  }
}

/** A password that nobody keeps. Its end satisfies a server that asks for every class of character. */
function scrambled({ login }: Credential): Credential {
  return { login, value: sensitive(`${randomBytes(24).toString('base64url')}aZ9-`) }
}

function requireInCharge(admin: ServerDsn, own: ServerDsn, users: readonly string[]): void {
  if (JSON.stringify(admin.endpoints) !== JSON.stringify(own.endpoints))
    throw new ProviderError('the connection and its admin differ in host or port')
  if (!users.includes(own.user ?? '')) throw new ProviderError('the login is not one of the users that the rule names')
  if (users.includes(admin.user ?? '')) throw new ProviderError('the admin is itself one of the users')
}

function dsnOf(kind: ServerDsn['kind'], connection: Connection): ServerDsn {
  const field = (name: string): string => connection.get(name)?.reveal() ?? ''
  if (!/^[\w.:-]+$/.test(field('host')) || field('login') === '' || field('password') === '')
    throw new ProviderError('a connection needs the name or address of a host, a login and a password')
  const isPostgres = kind === 'postgres'
  const extra = [...connection.keys()].filter((name) => name.startsWith('extra.ssl'))
  const query = new URLSearchParams(
    Object.fromEntries(extra.map((name) => [name.slice('extra.'.length).replace('.', '_'), field(name)])),
  )
  return {
    kind,
    user: field('login'),
    password: field('password'),
    endpoints: [{ kind: 'tcp', path: field('host'), port: Number(field('port')) || (isPostgres ? 5432 : 3306) }],
    database: field('schema') || (isPostgres ? 'postgres' : ''),
    tls: { ...(isPostgres ? postgresTls : mysqlTls)(query), cert: undefined, key: undefined },
    options: undefined,
  }
}

async function run<T>(dsn: ServerDsn, work: (session: Session) => Promise<T>): Promise<T> {
  try {
    return await onServer(dsn, work)
  } catch (cause) {
    if (!(cause instanceof AirflowDatabaseError)) throw cause
    if (cause.code === 'import-database-login') throw new RejectedError(cause.message, { cause })
    const isRight = cause.code === 'import-database-permission'
    throw new ProviderError(isRight ? 'the user or its admin lacks a privilege in the database' : cause.message, {
      cause,
    })
  }
}
