/**
 * Starts MariaDB or MySQL for one suite on a free loopback port. If the server is not installed, prints the reason and
 * returns undefined, so that the suite can skip.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { createConnection } from 'mysql2/promise'
import {
  fillFromTemplate,
  findProgram,
  makeServerFolder,
  type RunningDatabase,
  type ServerFolder,
  type StartOptions,
  startServer,
} from './database-process.helper.ts'

export type { RunningDatabase } from './database-process.helper.ts'

const host = '127.0.0.1'
const user = 'plenum_admin'
/** Use small buffers and do not wait for the disk, because no test needs the data to survive a crash. */
const SETTINGS = [
  '--skip-name-resolve',
  '--innodb-flush-log-at-trx-commit=0',
  '--innodb-buffer-pool-size=32M',
  '--innodb-log-file-size=16M',
  '--innodb-doublewrite=0',
]

/** A server that starts deletes the temporary tables in its `tmpdir`, including those of a server that is running. */
const ownTmpdir = ({ path }: ServerFolder): string => `--tmpdir=${path}`

export async function startMariadb({ tls }: StartOptions = {}): Promise<RunningDatabase | undefined> {
  const mariadbd = findProgram('mariadbd')
  const install = findProgram('mariadb-install-db')
  if (mariadbd === undefined || install === undefined) {
    process.stderr.write(
      'skipped: no MariaDB on this machine (mariadbd and mariadb-install-db on PATH or in /usr/sbin)\n',
    )
    return undefined
  }
  const folder = makeServerFolder('mariadb')
  const options = ['--auth-root-authentication-method=normal', '--skip-test-db', ...SETTINGS]
  const data = await fillFromTemplate(folder, [mariadbd, statSync(mariadbd).mtimeMs, options], (empty) =>
    folder.run(install, ['--no-defaults', `--datadir=${empty}`, ownTmpdir(folder), ...options]),
  )
  const more =
    tls === undefined
      ? []
      : [`--ssl-cert=${folder.write('cert', tls.cert)}`, `--ssl-key=${folder.write('key', tls.key)}`]
  // Remove the anonymous user, which would prevent `user` from logging in from this host.
  const first = "DELETE FROM mysql.global_priv WHERE User = '';\nFLUSH PRIVILEGES;\n"
  return serve(folder, mariadbd, [`--datadir=${data}`, ...more], first)
}

/** Starts MySQL 8.4. The version is checked because MariaDB also installs a program called `mysqld`. */
export async function startMysql(): Promise<RunningDatabase | undefined> {
  const mysqld = findProgram('mysqld', (path) => execFileSync(path, ['--version']).includes(' Ver 8.4.'))
  if (mysqld === undefined) return undefined
  // Run as the current user, because the program may be in a folder that only root can enter.
  const folder = makeServerFolder('mysql', {})
  const options = [`--user=${userInfo().username}`, '--mysqlx=OFF', '--skip-log-bin', '--performance-schema=OFF']
  const data = await fillFromTemplate(folder, [mysqld, statSync(mysqld).mtimeMs, options, SETTINGS], (empty) =>
    folder.run(mysqld, [
      '--no-defaults',
      '--initialize-insecure',
      `--datadir=${empty}`,
      ownTmpdir(folder),
      ...options,
      ...SETTINGS,
    ]),
  )
  return serve(folder, mysqld, [`--datadir=${data}`, ...options])
}

async function serve(folder: ServerFolder, command: string, options: string[], first = ''): Promise<RunningDatabase> {
  const password = randomBytes(12).toString('hex')
  const setUp = folder.write(
    'set-up.sql',
    `${first}CREATE USER '${user}'@'%' IDENTIFIED BY '${password}';
GRANT ALL ON *.* TO '${user}'@'%' WITH GRANT OPTION;
`,
  )
  const open = (port: number, database?: string): ReturnType<typeof createConnection> =>
    createConnection({
      host,
      port,
      user,
      password,
      allowPublicKeyRetrieval: true,
      multipleStatements: true,
      ...(database === undefined ? {} : { database }),
    })
  const { port, stop } = await startServer(folder, {
    command,
    args: (free) => [
      '--no-defaults',
      `--socket=${join(folder.path, 'socket')}`,
      `--port=${free}`,
      `--bind-address=${host}`,
      `--pid-file=${join(folder.path, 'pid')}`,
      `--init-file=${setUp}`,
      ownTmpdir(folder),
      ...SETTINGS,
      ...options,
    ],
    signal: 'TERM',
    probe: async (free) => (await open(free)).end(),
  })
  const query = async (database: string | undefined, sql: string): Promise<unknown[]> => {
    const connection = await open(port, database)
    try {
      const [result] = await connection.query(sql)
      const last: unknown = Array.isArray(result) && result.some(Array.isArray) ? result.at(-1) : result
      return Array.isArray(last) ? last : []
    } finally {
      await connection.end()
    }
  }
  return {
    host,
    port,
    user,
    password,
    query,
    stop,
    async createDatabase(name) {
      await query(undefined, `CREATE DATABASE \`${name}\` CHARACTER SET utf8mb4`)
    },
  }
}
