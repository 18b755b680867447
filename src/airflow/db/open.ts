/**
 * Opens Airflow's database with the engine that its URL specifies. This file contains the logic that all three engines
 * share, and `engine.ts` defines the engine-specific interface.
 *
 * The table columns are detected once and then reused. They are detected again after any failure, because Airflow's
 * database may have been migrated meanwhile.
 */
import { AirflowDatabaseError } from './errors.ts'
import { rawRow } from './cells.ts'
import type {
  AirflowDatabase,
  DatabaseDescription,
  DatabaseIdentity,
  DatabaseOptions,
  RawRow,
  RowChange,
} from './database.ts'
import { type DatabaseTarget, readDsn } from './dsn.ts'
import type { Engine, DatabaseReader } from './engine.ts'
import { MysqlEngine } from './mysql.ts'
import { PostgresEngine } from './postgres.ts'
import { PAGE, selectPage } from './sql.ts'
import { SqliteEngine } from './sqlite.ts'
import { type Shape, shapeOf } from './tables.ts'

const TIMEOUT_MS = 15_000
/**
 * The starting point for paging: the smallest PostgreSQL integer. Airflow's ids are positive, but nothing enforces
 * that.
 */
const BELOW_ALL_IDS = -(2 ** 31)

/**
 * Connects and inspects the tables, so that a wrong URL or a missing permission fails immediately.
 * @throws {AirflowDatabaseError} 'import-database-…'
 */
export async function openAirflowDatabase(options: DatabaseOptions): Promise<AirflowDatabase> {
  const engine = engineOf(options)
  const database = new OpenDatabase(options, engine)
  try {
    await database.describe()
  } catch (error) {
    await engine.close()
    throw error
  }
  return database
}

function engineOf({ target, access, timeoutMs = TIMEOUT_MS, dial }: DatabaseOptions): Engine {
  const dsn = readDsn(target.dsn)
  const attempt = { label: target.label, access, schema: target.schema }
  switch (dsn.kind) {
    case 'postgres':
      return new PostgresEngine(dsn, attempt, timeoutMs, dial)
    case 'mysql':
      return new MysqlEngine(dsn, attempt, timeoutMs, dial)
    case 'sqlite':
      return new SqliteEngine(dsn.path, attempt, timeoutMs)
  }
}

class OpenDatabase implements AirflowDatabase {
  readonly target: DatabaseTarget
  readonly #engine: Engine
  readonly #access: DatabaseOptions['access']
  readonly #onClosed: DatabaseOptions['onClosed']
  #shape: Shape | undefined
  /** Serializes transactions, because there is only one connection. */
  #turn: Promise<unknown> = Promise.resolve()

  constructor({ target, access, onClosed }: DatabaseOptions, engine: Engine) {
    this.target = target
    this.#access = access
    this.#onClosed = onClosed
    this.#engine = engine
  }

  describe(): Promise<DatabaseDescription> {
    return this.#inTurn(async () => {
      this.#shape = undefined
      const { airflow, facts } = await this.#engine.read((reader) => this.#shapeBy(reader))
      return { airflow, facts }
    })
  }

  identity(): Promise<DatabaseIdentity> {
    return this.#inTurn(() =>
      this.#engine.read(async (reader) => {
        const { schema } = await this.#shapeBy(reader)
        const id = await reader.identity()
        return { id: schema === undefined ? id : `${id} ${schema}`, label: this.target.label }
      }),
    )
  }

  async readRows(onRows: (rows: readonly RawRow[]) => void, signal?: AbortSignal): Promise<void> {
    const stopped = await this.#inTurn(() =>
      this.#engine.read(async (reader) => {
        for await (const rows of pagesOf(await this.#shapeBy(reader), reader)) {
          try {
            signal?.throwIfAborted()
            if (rows.length > 0) onRows(rows)
          } catch (reason) {
            // The caller's callback threw, or the caller aborted the read. Neither is a database failure, so let the
            // transaction end normally.
            return { reason }
          }
        }
        return undefined
      }),
    )
    if (stopped !== undefined) throw stopped.reason
  }

  async changeRows(changes: readonly RowChange[]): Promise<void> {
    if (this.#access !== 'write') {
      throw new AirflowDatabaseError(
        'import-database-read-only',
        `${this.target.label}: the database was opened read-only`,
      )
    }
    if (changes.length === 0) return
    await this.#inTurn(async () => {
      const shape = await this.#engine.read((reader) => this.#shapeBy(reader))
      await this.#engine.change(changes, shape)
    })
  }

  async close(): Promise<void> {
    try {
      await this.#engine.close()
    } finally {
      await this.#onClosed?.()
    }
  }

  async #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const mine = this.#turn.then(work)
    this.#turn = mine.catch(() => undefined)
    try {
      return await mine
    } catch (error) {
      this.#shape = undefined
      throw error
    }
  }

  async #shapeBy(reader: DatabaseReader): Promise<Shape> {
    this.#shape ??= shapeOf(await reader.catalogue(), {
      label: this.target.label,
      access: this.#access,
      schema: this.target.schema,
    })
    return this.#shape
  }
}

async function* pagesOf(shape: Shape, reader: DatabaseReader): AsyncGenerator<RawRow[]> {
  for (const table of ['connection', 'variable'] as const) {
    const sql = selectPage(table, shape, reader.dialect)
    for (let after = BELOW_ALL_IDS; ;) {
      const page = await reader.query(sql, [after])
      const rows = page.map((cells) => rawRow(table, cells, shape, reader.decode))
      yield rows
      const last = rows.at(-1)
      if (last === undefined || rows.length < PAGE) break
      after = last.rowId
    }
  }
}
