/**
 * Tests reading and changing Airflow's database on real engines: PostgreSQL, MariaDB (if installed) and SQLite. The
 * SQLite files are created by a different SQLite build than the one that reads them.
 */
import { symlinkSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { mapBounded } from '../../../src/base/concurrency/index.ts'
import {
  emptiedColumns,
  isEmptied,
  openAirflowDatabase,
  parseDsn,
  type RowChange,
} from '../../../src/airflow/db/index.ts'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import { openPipe } from '../../../src/base/system/pipe.ts'
import { RELAY } from '../../../src/features/import/compose/programs.ts'
import {
  connection,
  EXPECTED,
  EXTRA,
  LOST,
  NEW,
  open,
  ordinaryRows,
  type Place,
  plain,
  read,
  rowsOf,
  serverPlace,
  sqlitePath,
  useDatabasePlaces,
  variable,
  walPlace,
  journalPlace,
} from '../../support/airflow-places.helper.ts'
import {
  AIRFLOW_VERSIONS,
  type AirflowVersion,
  type Cells,
  createTables,
  encrypt,
  insert,
  teamId,
} from '../../support/airflow-tables.helper.ts'
import { startMariadb } from '../../support/mariadb.helper.ts'
import { type RunningDatabase, startPostgres } from '../../support/postgres.helper.ts'

useDatabasePlaces()

const places = new Map<string, Place>([
  ['SQLite', journalPlace],
  ['SQLite with a live WAL', walPlace],
])
let postgres: RunningDatabase
let mariadb: RunningDatabase | undefined

beforeAll(async () => {
  ;[postgres, mariadb] = await Promise.all([startPostgres(), startMariadb()])
  places.set('PostgreSQL', serverPlace('postgres', postgres))
  if (mariadb !== undefined) places.set('MariaDB', serverPlace('mysql', mariadb))
})

afterAll(async () => {
  await Promise.all([postgres.stop(), mariadb?.stop()])
})

it.for(['PostgreSQL', 'MariaDB'])('reads and inserts rows of %s through the relay', async (name, { skip }) => {
  const at = places.get(name) ?? skip(`no ${name} on this machine`)
  const url = new URL(await at.make(createTables(at.engine, '3.3')))
  const { hostname, port } = url
  url.hostname = 'db.invalid'
  const database = await openAirflowDatabase({
    target: parseDsn(sensitive(url.href)),
    access: 'write',
    dial: () => openPipe('python3', ['-c', RELAY, hostname, port], { env: process.env }),
  })
  try {
    const rows = ['a', 'b', 'c'].map((key) => ({ key, val: key.repeat(60_000), is_encrypted: false }))
    await database.changeRows(
      rows.map((after) => ({ table: 'variable', rowId: 1, before: undefined, after, takesNewId: true })),
    )
    expect((await rowsOf(database)).map(({ columns }) => columns)).toMatchObject(rows)
  } finally {
    await database.close()
  }
})

describe.each(['PostgreSQL', 'MariaDB', 'SQLite', 'SQLite with a live WAL'])('%s', (name) => {
  const place = (skip: (note?: string) => never): Place => places.get(name) ?? skip(`no ${name} on this machine`)

  it.for(Object.keys(AIRFLOW_VERSIONS) as AirflowVersion[])(
    'reads the tables of Airflow %s',
    async (version, { skip }) => {
      const at = place(skip)
      const dsn = await at.make(createTables(at.engine, version) + ordinaryRows(at.engine))
      const reading = await read(dsn)
      expect(plain(reading)).toEqual(EXPECTED)
      expect(reading.findings).toEqual([])
      // The schema did not change between 2.10.3 and 2.11, so both versions have the same revision.
      const lines = version === '2.11' ? ['2.10', '2.11'] : [version]
      expect(reading.versions).toEqual([{ of: 'airflow', versions: lines, where: 'the database' }])
      expect(reading.facts).toEqual([
        `Airflow ${lines.join(' or ')} (detected from revision ${AIRFLOW_VERSIONS[version]})`,
        '2 Fernet keys',
      ])
      expect(reading.found[0]?.notes).toEqual([
        {
          kind: 'normalised',
          text: 'the connection type is stored unchanged, but the HashiCorp provider (4.7.2 or later) reads it as postgres',
        },
      ])
      expect(reading.label).not.toContain(postgres.password)
    },
  )

  it.for(['3.1', '3.3'] as const)('returns the teams of Airflow %s by name', async (version, { skip }) => {
    const at = place(skip)
    const team: Cells = version === '3.1' ? { team_id: teamId(at.engine) } : { team_name: 'trading' }
    const dsn = await at.make(
      createTables(at.engine, version) +
        insert(at.engine, 'connection', [connection(1, team), connection(2)]) +
        insert(at.engine, 'variable', [variable(1, team)]),
    )
    const { found } = await read(dsn)
    expect(found.map(({ id, team: named }) => [id, named])).toEqual([
      ['conn_1', 'trading'],
      ['conn_2', undefined],
      ['var_1', 'trading'],
    ])
  })

  it('reports each unreadable row, and reads the rest', async ({ skip }) => {
    const at = place(skip)
    const dsn = await at.make(
      createTables(at.engine, '3.3') +
        insert(at.engine, 'connection', [
          connection(1, { password: encrypt(LOST, 'planted-lost'), is_encrypted: true }),
          connection(2, { extra: 'planted-no-json' }),
          connection(3, { extra: '["planted"]' }),
          connection(4, { password: 'gAAAAA-planted-garbage', is_encrypted: true }),
          connection(5),
          connection(6, { port: 99_999 }),
        ]) +
        insert(at.engine, 'variable', [
          variable(1, { val: encrypt(LOST, 'planted-lost'), is_encrypted: true }),
          variable(2),
          variable(3, { val: null }),
        ]),
    )
    const { found, findings } = await read(dsn)
    expect(found.map(({ id }) => id)).toEqual(['conn_5', 'conn_6', 'var_2'])
    expect(found[1]?.notes).toMatchObject([{ kind: 'dialect' }])
    expect(findings.map(({ severity, code, where, id }) => [severity, code, where, id])).toEqual([
      ['error', 'import-row-key-lost', 'connection row 1', 'conn_1'],
      ['error', 'import-row-extra', 'connection row 2', 'conn_2'],
      ['error', 'import-row-extra', 'connection row 3', 'conn_3'],
      ['error', 'import-row-key-lost', 'connection row 4', 'conn_4'],
      ['error', 'import-row-key-lost', 'variable row 1', 'var_1'],
      ['warning', 'import-row-empty', 'variable row 3', 'var_3'],
    ])
    expect(JSON.stringify({ found, findings })).not.toContain('planted')
    const half = await read(dsn, '')
    expect(half.findings.map(({ code }) => code)).toContain('import-row-encrypted')
  })

  it('reports an unknown revision and detects the version from the columns', async ({ skip }) => {
    const at = place(skip)
    const dsn = await at.make(
      createTables(at.engine, '3.3').replace(AIRFLOW_VERSIONS['3.3'], 'ffffffffffff') +
        'ALTER TABLE connection ADD COLUMN novelty INTEGER;' +
        ordinaryRows(at.engine),
    )
    const reading = await read(dsn)
    expect(plain(reading)).toEqual(EXPECTED)
    expect(reading.versions).toMatchObject([{ versions: ['3.2', '3.3', '3.4'] }])
    expect(reading.facts).toEqual([
      'Airflow 3.2 or newer (detected from table columns; revision "ffffffffffff" is unknown to Plenum)',
      'table "connection" has columns that Plenum does not read: "novelty"',
      '2 Fernet keys',
    ])
  })

  it("reports that the tables are missing or are not Airflow's", async ({ skip }) => {
    const at = place(skip)
    const empty = await at.make('CREATE TABLE other (id INTEGER);')
    await expect(read(empty)).rejects.toMatchObject({ name: 'AirflowDatabaseError', code: 'import-database-tables' })
    const foreign = await at.make('CREATE TABLE connection (id INTEGER); CREATE TABLE variable (id INTEGER);')
    await expect(read(foreign)).rejects.toMatchObject({ name: 'AirflowDatabaseError', code: 'import-database-columns' })
  })

  it('changes and restores rows atomically', async ({ skip }) => {
    const at = place(skip)
    const dsn = await at.make(createTables(at.engine, '3.3') + ordinaryRows(at.engine))
    const database = await open(dsn, 'write')
    try {
      const before = await rowsOf(database)
      const blank: RowChange[] = before.map((row) => ({
        table: row.table,
        rowId: row.rowId,
        before: row.columns,
        after: emptiedColumns(row),
      }))
      const back: RowChange[] = blank.map(({ before: was, after, ...row }) => ({ ...row, before: after, after: was }))
      await database.changeRows(blank)
      const blanked = await rowsOf(database)
      expect(blanked.every(isEmptied)).toBe(true)
      expect(blanked.map(({ key }) => key)).toEqual(before.map(({ key }) => key))
      await database.changeRows(back)
      expect(await rowsOf(database)).toEqual(before)

      // If one row was edited in the meantime, no row is changed.
      const edited = at.engine === 'mysql' ? 'LOGIN' : 'Login'
      await at.query(dsn, `UPDATE connection SET login = '${edited}' WHERE id = 4`)
      const now = await rowsOf(database)
      await expect(database.changeRows(blank)).rejects.toMatchObject({
        code: 'finish-row-changed',
        message: 'connection "conn_4" (row 4) was modified after it was read; nothing was changed',
      })
      expect(await rowsOf(database)).toEqual(now)

      // Delete the rows, then insert them again with their original ids.
      const removal: RowChange[] = now.map(({ table, rowId, columns }) => ({
        table,
        rowId,
        before: columns,
        after: undefined,
      }))
      await database.changeRows(removal)
      expect(await rowsOf(database)).toEqual([])
      await expect(database.changeRows(removal)).rejects.toMatchObject({ code: 'finish-row-changed' })
      const restore: RowChange[] = removal.map(({ before: was, ...row }) => ({ ...row, before: undefined, after: was }))
      await database.changeRows(restore)
      expect(await rowsOf(database)).toEqual(now)
      await expect(database.changeRows(restore)).rejects.toMatchObject({ code: 'finish-row-changed' })

      // A row cannot be restored if another row now has its name.
      const first = restore[0]
      if (first === undefined) throw new Error('no rows')
      await expect(database.changeRows([{ ...first, rowId: 77 }])).rejects.toMatchObject({ code: 'finish-row-changed' })
      expect(await rowsOf(database)).toEqual(now)
    } finally {
      await database.close()
    }
  })

  it('recognises the same database under another name, and tells it apart from another database', async ({ skip }) => {
    const at = place(skip)
    const sql = createTables(at.engine, '3.3') + ordinaryRows(at.engine)
    const [one, other] = [await at.make(sql), await at.make(sql)]
    const byOtherName = at.engine === 'sqlite' ? `${one}.link` : one.replace('@127.0.0.1', '@localhost')
    if (at.engine === 'sqlite') symlinkSync(sqlitePath(one), sqlitePath(byOtherName))
    const [first, second, third] = await mapBounded([one, byOtherName, other], 1, async (dsn) => {
      const database = await open(dsn)
      try {
        return await database.identity()
      } finally {
        await database.close()
      }
    })
    expect(second?.label).not.toBe(first?.label)
    expect(second?.id).toBe(first?.id)
    expect(third?.id).not.toBe(first?.id)
  })

  it('changes nothing when opened read-only', async ({ skip }) => {
    const at = place(skip)
    const dsn = await at.make(createTables(at.engine, '3.3') + ordinaryRows(at.engine))
    const database = await open(dsn)
    const [row] = await rowsOf(database)
    if (row === undefined) throw new Error('no rows')
    const change = { table: row.table, rowId: row.rowId, before: row.columns, after: undefined }
    await expect(database.changeRows([change])).rejects.toMatchObject({ code: 'import-database-read-only' })
    await database.close()
  })

  it('detects a change in case or trailing spaces, even if the database ignores the difference', async ({ skip }) => {
    const at = place(skip)
    const dsn = await at.make(
      createTables(at.engine, '3.3') + insert(at.engine, 'variable', [variable(1, { val: 'secret' })]),
    )
    const database = await open(dsn, 'write')
    try {
      const [row] = await rowsOf(database)
      if (row === undefined) throw new Error('no rows')
      for (const val of ['SECRET', 'secret ']) {
        const change: RowChange = { table: 'variable', rowId: 1, before: { ...row.columns, val }, after: undefined }
        await expect(database.changeRows([change])).rejects.toMatchObject({ code: 'finish-row-changed' })
      }
    } finally {
      await database.close()
    }
  })

  it('reads 20,000 rows in pages, and stops when aborted', async ({ skip }) => {
    const at = place(skip)
    const rows = Array.from({ length: 10_000 }, (_, index) => index + 1)
    const password = encrypt(NEW, 'a password of some length')
    const extra = encrypt(NEW, EXTRA)
    const dsn = await at.make(
      createTables(at.engine, '3.3') +
        insert(
          at.engine,
          'connection',
          rows.map((id) =>
            connection(id, { host: 'db.example.com', password, extra, is_encrypted: true, is_extra_encrypted: true }),
          ),
        ) +
        insert(
          at.engine,
          'variable',
          rows.map((id) => variable(id, { val: password, is_encrypted: true })),
        ),
    )
    const database = await open(dsn)
    try {
      const seen: number[] = []
      await database.readRows((page) => seen.push(page.length))
      expect(seen).toEqual(Array.from({ length: 20 }, () => 1000))

      const stop = new AbortController()
      let pages = 0
      const reading = database.readRows(() => {
        pages += 1
        stop.abort(new Error('enough'))
      }, stop.signal)
      await expect(reading).rejects.toThrow('enough')
      expect(pages).toBe(1)
      await expect(
        database.readRows(() => {
          throw new RangeError('of the caller')
        }),
      ).rejects.toThrow(RangeError)
      await database.readRows((page) => seen.push(page.length))
      expect(seen).toHaveLength(40)
    } finally {
      await database.close()
    }
  })
})
