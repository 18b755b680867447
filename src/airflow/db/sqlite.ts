/**
 * Reads a private copy of Airflow's SQLite file (see `sqlite-copy.ts`) with node-sqlite3-wasm. If Airflow's file has
 * changed, the next read makes a new copy. The library must never open Airflow's file directly. It locks a database by
 * creating a folder next to the file, and Airflow's SQLite would ignore that lock.
 *
 * The copy should not outlive this process. On Linux, the copy is an unlinked file that is accessed through `/proc`, so
 * it disappears even if the process is killed. On other systems, the copy is deleted once it is open. Killing the
 * process earlier leaves it on disk. On any system, the temporary folder may be left behind, but only its owner can
 * access it.
 */
import { closeSync, existsSync, mkdtempSync, openSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Database } from 'node-sqlite3-wasm'
import { type Decode, textDecoder } from './cells.ts'
import type { RowChange } from './database.ts'
import type { Engine, DatabaseReader, Session } from './engine.ts'
import { failureOf } from './failures.ts'
import { SQLITE } from './sql.ts'
import { copyDatabase, type SourceState, sourceState } from './sqlite-copy.ts'
import { type SqliteFile, writeSqlite } from './sqlite-write.ts'
import type { Shape } from './tables.ts'
import type { Catalogue } from './catalogue.ts'

interface Copy {
  readonly folder: string
  readonly database: Database
  readonly decode: Decode
  readonly state: SourceState
}

export class SqliteEngine implements Engine {
  readonly #file: SqliteFile
  #copy: Copy | undefined

  constructor(file: SqliteFile) {
    this.#file = file
  }

  async read<T>(work: (reader: DatabaseReader) => Promise<T>): Promise<T> {
    try {
      const { database, decode } = await this.#freshCopy()
      const session: Session = {
        query: (sql, values = []) => Promise.resolve(database.all(sql, [...values])),
      }
      return await work({
        ...session,
        dialect: SQLITE,
        decode,
        identity: () => Promise.resolve(`sqlite ${realpathSync(this.#file.path)}`),
        catalogue: () => sqliteCatalogue(session, decode),
      })
    } catch (error) {
      this.#drop()
      throw failureOf(error, this.#file.attempt)
    }
  }

  change(changes: readonly RowChange[], shape: Shape): Promise<void> {
    return writeSqlite(changes, shape, this.#file)
  }

  close(): Promise<void> {
    this.#drop()
    return Promise.resolve()
  }

  async #freshCopy(): Promise<Copy> {
    const { path, attempt, timeoutMs } = this.#file
    if (this.#copy !== undefined && this.#copy.state === sourceState(path, attempt.label)) return this.#copy
    this.#drop()
    const folder = mkdtempSync(join(tmpdir(), 'plenum-sqlite-'))
    const file = join(folder, 'airflow.db')
    const handle = openUnlinkedFile(file)
    try {
      const state = await copyDatabase(path, file, attempt.label, timeoutMs)
      const { Database } = (await import('node-sqlite3-wasm')).default
      const database = new Database(file, { readOnly: true, fileMustExist: true })
      const reported = database.get('PRAGMA encoding')?.['encoding']
      const encoding = typeof reported === 'string' ? reported : 'UTF-8'
      rmSync(file)
      this.#copy = { folder, database, decode: textDecoder(encoding.toLowerCase()), state }
      return this.#copy
    } catch (error) {
      rmSync(folder, { recursive: true, force: true })
      throw error
    } finally {
      closeSync(handle)
    }
  }

  #drop(): void {
    const copy = this.#copy
    this.#copy = undefined
    if (copy === undefined) return
    if (copy.database.isOpen) copy.database.close()
    rmSync(copy.folder, { recursive: true, force: true })
  }
}

/**
 * Creates an unlinked file, which disappears when its last descriptor is closed. On Linux, `path` becomes a symlink to
 * that file, so writes to `path` leave nothing behind. On other systems, a write to `path` creates an ordinary file.
 */
function openUnlinkedFile(path: string): number {
  const handle = openSync(path, 'wx', 0o600)
  rmSync(path)
  const byHandle = `/proc/self/fd/${handle}`
  if (existsSync(byHandle)) symlinkSync(byHandle, path)
  return handle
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
