/** Creates databases with Airflow's tables on each engine, and provides sample rows, for suites that read them. */
import { execFileSync, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll } from 'vitest'
import type { JsonObject } from '../../src/airflow/index.ts'
import { type AirflowDatabase, openAirflowDatabase, parseDsn, type RawRow } from '../../src/airflow/db/index.ts'
import { createRowReader, readAirflowDatabase } from '../../src/sources/read/airflow-db/index.ts'
import type { Reading } from '../../src/sources/read/found.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { type Cells, encrypt, type EngineName, insert, makeKey } from './airflow-tables.helper.ts'
import type { RunningDatabase } from './database-process.helper.ts'
import { useFolder } from './folder.helper.ts'

/** Path of the Python interpreter itself, not of a wrapper script that looks for it. */
export const python: string = execFileSync('python3', ['-c', 'import sys; print(sys.executable)'], {
  encoding: 'utf8',
}).trim()
export const folder: string = join(tmpdir(), `plenum-airflow-db-${randomUUID()}`)
export const NEW: string = makeKey()
export const OLD: string = makeKey()
export const LOST: string = makeKey()

/**
 * An engine on which test databases can be created. `make` runs SQL in a new database and returns the URL that Airflow
 * would connect to.
 */
export interface Place {
  readonly engine: EngineName
  readonly make: (sql: string) => Promise<string>
  readonly query: (dsn: string, sql: string) => Promise<unknown[]>
}

let counter = 0
export const freshName = (): string => `airflow_${(counter += 1)}`

export function serverPlace(engine: 'postgres' | 'mysql', server: RunningDatabase): Place {
  const scheme = engine === 'postgres' ? 'postgresql+psycopg2' : 'mysql+mysqldb'
  return {
    engine,
    async make(sql) {
      const name = freshName()
      await server.createDatabase(name)
      await server.query(name, sql)
      return `${scheme}://${server.user}:${server.password}@${server.host}:${server.port}/${name}`
    },
    query: (dsn, sql) => server.query(dsn.slice(dsn.lastIndexOf('/') + 1), sql),
  }
}

export function sqlitePath(dsn: string): string {
  return dsn.replace('sqlite:///', '')
}

export const journalPlace: Place = {
  engine: 'sqlite',
  make(sql) {
    const path = join(folder, `${freshName()}.db`)
    const database = new DatabaseSync(path)
    database.exec(sql)
    database.close()
    return Promise.resolve(`sqlite:///${path}`)
  },
  query(dsn, sql) {
    const database = new DatabaseSync(sqlitePath(dsn))
    try {
      return Promise.resolve(database.prepare(sql).all())
    } finally {
      database.close()
    }
  },
}

/**
 * Functions that stop the Python processes keeping `walPlace` databases open. Their WAL is never checkpointed, so the
 * rows exist only in the WAL.
 */
const walHolders: (() => void)[] = []

/**
 * Sets up `folder` and its cleanup. Call it at the top of a test file that creates SQLite databases or uses `folder`.
 */
export function useDatabasePlaces(): void {
  useFolder(folder)
  afterAll(() => {
    for (const end of walHolders.splice(0)) end()
  })
}

const PYTHON_WAL = `
import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.execute("PRAGMA journal_mode=WAL")
db.execute("PRAGMA wal_autocheckpoint=0")
db.executescript(open(sys.argv[2]).read())
print("ready", flush=True)
for line in sys.stdin:
    db.executescript(line)
    print("done", flush=True)
`
export const walPlace: Place = {
  engine: 'sqlite',
  async make(sql) {
    const path = join(folder, `${freshName()}.db`)
    writeFileSync(`${path}.sql`, sql)
    const child = spawn(python, ['-c', PYTHON_WAL, path, `${path}.sql`], { stdio: ['pipe', 'pipe', 'inherit'] })
    walHolders.push(() => child.kill('SIGKILL'))
    await new Promise((resolve, reject) => {
      child.stdout.once('data', resolve)
      child.once('exit', () => reject(new Error('python ended')))
    })
    rmSync(`${path}.sql`)
    return `sqlite:///${path}`
  },
  query(dsn, sql) {
    const program = `import sqlite3, sys, json
db = sqlite3.connect(sys.argv[1], isolation_level=None)
cursor = db.execute(sys.argv[2])
print(json.dumps([dict(zip([c[0] for c in cursor.description or []], row)) for row in cursor.fetchall()]))`
    return Promise.resolve(
      JSON.parse(execFileSync(python, ['-c', program, sqlitePath(dsn), sql], { encoding: 'utf8' })) as unknown[],
    )
  },
}

export async function open(dsn: string, access: 'read' | 'write' = 'read', schema?: string): Promise<AirflowDatabase> {
  return openAirflowDatabase({ target: parseDsn(sensitive(dsn), schema === undefined ? {} : { schema }), access })
}

export async function read(dsn: string, keys: string | undefined = `${NEW},${OLD}`, schema?: string): Promise<Reading> {
  const database = await open(dsn, 'read', schema)
  try {
    return await readAirflowDatabase(database, createRowReader(keys === undefined ? undefined : sensitive(keys)))
  } finally {
    await database.close()
  }
}

export async function rowsOf(database: AirflowDatabase): Promise<RawRow[]> {
  const rows: RawRow[] = []
  await database.readRows((page) => rows.push(...page))
  return rows
}

const SECRET = 'pä/ß "§" %40'
export const EXTRA = '{"sslmode": "require", "deep": {"n": [1, 2.5, null]}}'

export function connection(id: number, more: Cells = {}): Cells {
  return { id, conn_id: `conn_${id}`, conn_type: 'postgres', is_encrypted: false, is_extra_encrypted: false, ...more }
}

export function variable(id: number, more: Cells = {}): Cells {
  return { id, key: `var_${id}`, val: `value ${id}`, is_encrypted: false, ...more }
}

interface Expected {
  readonly id: string
  readonly data: JsonObject
}

/** Returns SQL for rows that must be read as `EXPECTED` from every Airflow version. */
export function ordinaryRows(engine: EngineName): string {
  return [
    insert(engine, 'connection', [
      connection(1, {
        conn_id: 'warehouse',
        conn_type: 'postgresql',
        description: 'the "big" one',
        host: 'db.example.com',
        schema: 'analytics',
        login: 'reporting',
        password: encrypt(NEW, SECRET),
        port: 5439,
        is_encrypted: true,
        is_extra_encrypted: true,
        extra: encrypt(NEW, EXTRA),
      }),
      connection(2, { password: encrypt(OLD, 'old-secret'), is_encrypted: true, extra: '{"n": 9007199254740993}' }),
      connection(3, { password: 'clear-secret', is_encrypted: null, extra: '' }),
      connection(4, { conn_type: 'google-cloud-platform' }),
    ]),
    insert(engine, 'variable', [
      variable(1, { val: encrypt(NEW, 'AAPL,MSFT'), is_encrypted: true, description: 'symbols' }),
      variable(2, { val: '1e3', is_encrypted: null }),
    ]),
  ].join('')
}

export const EXPECTED: readonly Expected[] = [
  {
    id: 'warehouse',
    data: {
      conn_type: 'postgresql',
      description: 'the "big" one',
      host: 'db.example.com',
      login: 'reporting',
      password: SECRET,
      schema: 'analytics',
      port: 5439,
      extra: { sslmode: 'require', deep: { n: [1, 2.5, null] } },
    },
  },
  { id: 'conn_2', data: { conn_type: 'postgres', password: 'old-secret', extra: '{"n": 9007199254740993}' } },
  { id: 'conn_3', data: { conn_type: 'postgres', password: 'clear-secret' } },
  { id: 'conn_4', data: { conn_type: 'google-cloud-platform' } },
  { id: 'var_1', data: { value: 'AAPL,MSFT' } },
  { id: 'var_2', data: { value: '1e3' } },
]

export const plain = ({ found }: Reading): unknown[] => found.map(({ id, data }) => ({ id, data: data.reveal() }))
