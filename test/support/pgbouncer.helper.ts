/** Starts PgBouncer, if it is installed, in front of a test PostgreSQL. */
import { Client } from 'pg'
import { findProgram, makeServerFolder, type RunningDatabase, startServer } from './database-process.helper.ts'

export const PGBOUNCER: string | undefined = findProgram('pgbouncer')

export interface PoolerOptions {
  /** Secrets by user, for `auth_file`. Other users are looked up in the database. */
  readonly users?: Readonly<Record<string, string>>
  /** Extra settings for the `postgres` database, such as `user=…`. */
  readonly database?: string
  readonly authType?: 'scram-sha-256' | 'md5'
}

export async function startPgbouncer(
  { host, port, user, password }: RunningDatabase,
  { users = {}, database = '', authType = 'scram-sha-256' }: PoolerOptions = {},
): Promise<{ readonly port: number; stop(): Promise<void> }> {
  const folder = makeServerFolder('pgbouncer')
  const lines = Object.entries({ ...users, [user]: password }).map(([name, secret]) => `"${name}" "${secret}"\n`)
  const settings = (free: number): string => `[databases]
postgres = host=${host} port=${port} ${database}
probe = host=${host} port=${port} dbname=postgres
[pgbouncer]
listen_addr = ${host}
listen_port = ${free}
unix_socket_dir =
pool_mode = transaction
server_login_retry = 0
query_wait_timeout = 5
auth_type = ${authType}
auth_file = ${folder.write('users', lines.join(''))}
auth_user = ${user}
`
  return startServer(folder, {
    command: String(PGBOUNCER),
    args: (free) => [folder.write('pgbouncer.ini', settings(free))],
    signal: 'KILL',
    async probe(free) {
      const client = new Client({ host, port: free, user, password, database: 'probe' })
      await client.connect()
      await client.end()
    },
  })
}
