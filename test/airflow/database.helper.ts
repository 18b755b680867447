/**
 * Creates AIRFLOW_HOME folders for a real Airflow on SQLite, PostgreSQL or MariaDB. As in a real installation, both
 * Airflow and Plenum read the database address and the Fernet keys from `airflow.cfg`.
 */
import { chmodSync, copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startMariadb } from '../support/mariadb.helper.ts'
import { type RunningDatabase, startPostgres } from '../support/postgres.helper.ts'
import { FERNET_KEY } from './fernet-keys.helper.ts'

export type DatabaseKind = 'sqlite' | 'postgres' | 'mariadb'

/** Creates AIRFLOW_HOME and an empty database called `name`. Returns the database's address. */
export type MakeHome = (folder: string, name: string) => Promise<string>

export interface DatabaseServer {
  readonly makeHome: MakeHome
  /** Runs SQL as the server's administrator. `undefined` for SQLite, which has no server. */
  readonly query: RunningDatabase['query'] | undefined
  stop(): Promise<void>
}

/** Functions that start each kind of database. They return `undefined` if the database is not installed. */
export const STARTERS: Readonly<Record<DatabaseKind, () => Promise<DatabaseServer | undefined>>> = {
  sqlite: () =>
    Promise.resolve({
      makeHome: (folder) => Promise.resolve(writeHome(folder, `sqlite:///${join(folder, 'airflow.db')}`)),
      query: undefined,
      stop: () => Promise.resolve(),
    }),
  postgres: () => serverOf('postgresql+psycopg2', '', startPostgres),
  mariadb: () => serverOf('mysql+pymysql', '?charset=utf8mb4', startMariadb),
}

async function serverOf(
  scheme: string,
  query: string,
  start: () => Promise<RunningDatabase | undefined>,
): Promise<DatabaseServer | undefined> {
  const running = await start()
  if (running === undefined) return undefined
  const { host, port, user, password } = running
  return {
    makeHome: async (folder, name) => {
      await running.createDatabase(name)
      const account = `${encodeURIComponent(user)}:${encodeURIComponent(password)}`
      return writeHome(folder, `${scheme}://${account}@${host}:${port}/${name}${query}`)
    },
    query: running.query,
    stop: running.stop,
  }
}

function writeHome(folder: string, dsn: string): string {
  mkdirSync(join(folder, 'config'), { recursive: true })
  const file = join(folder, 'airflow.cfg')
  // Python's configuration parser requires every % to be doubled.
  const text = `[core]\nload_examples = False\nfernet_key = ${FERNET_KEY}\n\n[database]\nsql_alchemy_conn = ${dsn}\n`
  writeFileSync(file, text.replaceAll('%', '%%'))
  chmodSync(file, 0o600)
  if (dsn.startsWith('mysql')) {
    const settings = 'airflow_local_settings.py'
    copyFileSync(join(import.meta.dirname, settings), join(folder, 'config', settings))
  }
  return dsn
}
