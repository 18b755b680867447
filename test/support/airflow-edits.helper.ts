/** A database with Airflow's tables, which tests edit as Airflow does. */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { python } from './airflow-places.helper.ts'
import { type Cells, createTables, encrypt, insert, makeKey } from './airflow-tables.helper.ts'

/** The tables `connection` and `variable` of one database, and methods that edit them as Airflow does. */
export class AirflowTables {
  /** The command-line options that locate the database. */
  readonly options: readonly string[]
  readonly run: (sql: string) => Promise<unknown>
  readonly keys: string

  constructor(run: (sql: string) => Promise<unknown>, options: readonly string[], keys: string) {
    this.run = run
    this.options = options
    this.keys = keys
  }

  /** Stores the value encrypted with the first key. */
  async setVariable(key: string, value: string, more: Cells = {}): Promise<void> {
    await this.#upsert('variable', 'key', { key, val: encrypt(this.keys, value), is_encrypted: true, ...more })
  }

  async setConnection(id: string, password: string, more: Cells = {}): Promise<void> {
    const cells = { conn_type: 'http', host: 'example.com', is_encrypted: true, is_extra_encrypted: false }
    await this.#upsert('connection', 'conn_id', {
      conn_id: id,
      ...cells,
      password: encrypt(this.keys, password),
      ...more,
    })
  }

  async #upsert(table: 'connection' | 'variable', id: string, cells: Cells): Promise<void> {
    const statement = insert('sqlite', table, [cells]).replace(/;\n$/, '')
    const sets = Object.keys(cells).map((name) => `"${name}" = excluded."${name}"`)
    await this.run(`${statement} ON CONFLICT ("${id}") DO UPDATE SET ${sets.join(', ')}`)
  }
}

/** A Python script that runs each input line as one statement, in its own transaction. */
const PYTHON_WRITER = `
import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None, timeout=30)
db.execute("PRAGMA journal_mode=WAL")
for line in sys.stdin:
    try:
        db.executescript(line)
        print("done", flush=True)
    except Exception as error:
        print("failed: " + str(error), flush=True)
`

const writers = new Set<ChildProcess>()

export function endWriters(): void {
  for (const writer of writers) writer.kill('SIGKILL')
  writers.clear()
}

/** Creates a SQLite database that is written as Airflow writes it: by a Python process that keeps it open. */
export async function sqliteTables(folder: string): Promise<AirflowTables> {
  const home = mkdtempSync(join(folder, 'airflow-'))
  const key = makeKey()
  const path = join(home, 'airflow.db')
  writeFileSync(
    join(home, 'airflow.cfg'),
    `[core]\nfernet_key = ${key}\n[database]\nsql_alchemy_conn = sqlite:///${path}\n`,
  )
  const child = spawn(python, ['-c', PYTHON_WRITER, path], { stdio: ['pipe', 'pipe', 'inherit'] })
  writers.add(child)
  const waiting: ((answer: string) => void)[] = []
  createInterface(child.stdout).on('line', (answer) => waiting.shift()?.(answer))
  const run = async (sql: string): Promise<void> => {
    const answer = new Promise<string>((resolve) => waiting.push(resolve))
    child.stdin.write(`${sql.replaceAll('\n', ' ')}\n`)
    const text = await answer
    if (text !== 'done') throw new Error(text)
  }
  await run(createTables('sqlite', '3.3'))
  return new AirflowTables(run, ['--airflow-home', home], key)
}
