/**
 * Reads and changes Airflow's SQLite file. A read works on a copy of the tables in memory, so the file is open only for
 * a moment, and the copy can be repeated if Airflow was writing.
 */
import { realpathSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Catalogue } from './catalogue.ts'
import { type Decode, textDecoder } from './cells.ts'
import { changeRowsIn } from './change-rows.ts'
import type { RowChange } from './database.ts'
import type { Engine, DatabaseReader, Session } from './engine.ts'
import { AirflowDatabaseError } from './errors.ts'
import { type Attempt, failed, failureOf } from './failures.ts'
import { SQLITE } from './sql.ts'
import { openSqliteForWriting, readSqliteFile } from './sqlite-file.ts'
import type { Shape } from './tables.ts'

const RETRY_MS = 25

export class SqliteEngine implements Engine {
  readonly #path: string
  readonly #attempt: Attempt
  readonly #timeoutMs: number

  constructor(path: string, attempt: Attempt, timeoutMs: number) {
    this.#path = path
    this.#attempt = attempt
    this.#timeoutMs = timeoutMs
  }

  async read<T>(work: (reader: DatabaseReader) => Promise<T>): Promise<T> {
    const tables = await this.#whenFree(() => readSqliteFile(this.#path, this.#attempt, copyTables))
    const copy = new DatabaseSync(':memory:')
    try {
      copy.deserialize(tables)
      return await work(this.#readerOf(copy))
    } catch (error) {
      throw sqliteFailure(error, this.#attempt)
    } finally {
      copy.close()
    }
  }

  change(changes: readonly RowChange[], shape: Shape): Promise<void> {
    return this.#whenFree(async () => {
      const database = openSqliteForWriting(this.#path, this.#attempt)
      try {
        database.exec('BEGIN IMMEDIATE')
        await changeRowsIn(this.#readerOf(database), changes, shape)
        database.exec('COMMIT')
      } finally {
        // Closing rolls back whatever was not committed.
        database.close()
      }
    })
  }

  close(): Promise<void> {
    return Promise.resolve()
  }

  /** Retries while the database is busy. SQLite's own timeout would block the event loop. */
  async #whenFree<T>(work: () => T | Promise<T>): Promise<T> {
    const giveUpAt = Date.now() + this.#timeoutMs
    for (;;) {
      try {
        return await work()
      } catch (error) {
        const failure = sqliteFailure(error, this.#attempt)
        if (failure.failure !== 'busy' || Date.now() > giveUpAt) throw failure
      }
      await sleep(RETRY_MS)
    }
  }

  #readerOf(database: DatabaseSync): DatabaseReader {
    const decode = textDecoder(String(database.prepare('PRAGMA encoding').get()?.['encoding']).toLowerCase())
    const query: Session['query'] = (sql, values = []) =>
      Promise.resolve(database.prepare(sql).all(...values.map((one) => (typeof one === 'boolean' ? Number(one) : one))))
    return {
      query,
      dialect: SQLITE,
      decode,
      identity: () => Promise.resolve(`sqlite ${realpathSync(this.#path)}`),
      catalogue: () => sqliteCatalogue({ query }, decode),
    }
  }
}

/** Returns a serialized database with the tables that Plenum reads. */
function copyTables(database: DatabaseSync): Uint8Array {
  for (const table of ['connection', 'variable', 'team', 'alembic_version']) {
    if (database.prepare('SELECT 1 FROM pragma_table_info(?)').get(table) === undefined) continue
    database.exec(`CREATE TEMP TABLE ${table} AS SELECT * FROM main.${table}`)
  }
  // The temporary database exists only once it has a table.
  database.exec('CREATE TEMP TABLE placeholder (id)')
  return database.serialize('temp')
}

/** SQLite's result codes. The lowest byte of an extended code is its primary code. */
const BUSY = 5
const READONLY = 8
const CANTOPEN = 14
const CONSTRAINT = 19
const READONLY_RECOVERY = 264
const READONLY_ROLLBACK = 776

function sqliteFailure(error: unknown, attempt: Attempt): AirflowDatabaseError {
  if (!(error instanceof Error && 'errcode' in error)) return failureOf(error, attempt)
  const code = Number(error.errcode)
  if (code === READONLY_ROLLBACK) return needsRecovery(attempt)
  // The log has no `-shm` file. That is also so for a moment after Airflow has closed the database, so try again.
  if (code === CANTOPEN) return Object.assign(needsRecovery(attempt), { failure: 'busy' })
  if (code === READONLY_RECOVERY || code % 256 === BUSY) return failed('busy', attempt)
  if (code % 256 === READONLY) return failed('permission', attempt)
  if (code % 256 === CONSTRAINT) return failed('changed', attempt)
  return new AirflowDatabaseError('import-database-failed', `${attempt.label}: SQLite failed with code ${code}`, {
    hint: 'check whether the disk is full or the file is corrupt',
  })
}

function needsRecovery({ label }: Attempt): AirflowDatabaseError {
  return new AirflowDatabaseError('import-database-file', `${label}: the database was not closed properly`, {
    hint: "run `airflow db check` as Airflow's user to recover it, then try again",
  })
}

async function sqliteCatalogue(session: Session, decode: Decode): Promise<Catalogue> {
  const columnsOf = async (table: string): Promise<string[]> =>
    (await session.query('SELECT name FROM pragma_table_info(?)', [table])).map(({ name }) => String(name))
  const teams = await columnsOf('team')
  const hasRevision = (await columnsOf('alembic_version')).includes('version_num')
  const [row] = hasRevision
    ? await session.query(`SELECT ${SQLITE.text('version_num')} AS version FROM alembic_version LIMIT 1`)
    : []
  const version = row?.['version']
  return {
    schema: undefined,
    connection: await columnsOf('connection'),
    variable: await columnsOf('variable'),
    hasTeams: teams.includes('id') && teams.includes('name'),
    revision: version instanceof Uint8Array ? decode(version) : undefined,
  }
}
