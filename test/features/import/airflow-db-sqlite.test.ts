/**
 * Tests reading Airflow's SQLite file while other processes write to it. Plenum must see a single committed state and
 * must not modify the source.
 */
import { execFileSync, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { chmodSync, copyFileSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { emptiedColumns, openAirflowDatabase, parseDsn } from '../../../src/airflow/db/index.ts'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import {
  connection,
  EXPECTED,
  folder,
  freshName,
  open,
  ordinaryRows,
  plain,
  python,
  read,
  rowsOf,
  sqlitePath,
  useDatabasePlaces,
  variable,
  walPlace,
  journalPlace,
} from '../../support/airflow-places.helper.ts'
import { createTables, insert } from '../../support/airflow-tables.helper.ts'

useDatabasePlaces()

const digestOf = (path: string): Record<string, string> =>
  Object.fromEntries(
    readdirSync(folder)
      .filter((file) => join(folder, file).startsWith(path))
      .map((file) => [
        file,
        createHash('sha256')
          .update(readFileSync(join(folder, file)))
          .digest('hex'),
      ]),
  )

/** Creates a database in WAL mode that no process has open, so it has no `-wal` or `-shm` file. */
const closedWal = (): Promise<string> =>
  journalPlace.make(`PRAGMA journal_mode = WAL; ${createTables('sqlite', '3.3')}${ordinaryRows('sqlite')}`)
const openWal = (): Promise<string> => walPlace.make(createTables('sqlite', '3.3') + ordinaryRows('sqlite'))
const journal = (): Promise<string> => journalPlace.make(createTables('sqlite', '3.3') + ordinaryRows('sqlite'))

const NOBODY = 65_534
const AS_NOBODY = `
import { emptiedColumns, openAirflowDatabase, parseDsn } from '${new URL('../../../src/airflow/db/index.ts', import.meta.url)}'
import { sensitive } from '${new URL('../../../src/base/sensitive/index.ts', import.meta.url)}'
process.setgid(${NOBODY})
process.setuid(${NOBODY})
const [dsn, access] = process.argv.slice(1)
try {
  const database = await openAirflowDatabase({ target: parseDsn(sensitive(dsn)), access })
  const rows = []
  await database.readRows((page) => rows.push(...page))
  const [row] = rows
  if (access === 'write') await database.changeRows([{ ...row, before: row.columns, after: emptiedColumns(row) }])
  console.log(rows.length, 'rows')
} catch (error) {
  console.log(error.code, error.message)
}`
const asNobody = (dsn: string, access: 'read' | 'write'): string =>
  execFileSync(process.execPath, ['--input-type=module', '-e', AS_NOBODY, dsn, access], { encoding: 'utf8' }).trim()

// Only root can start a process as another user.
describe.runIf(process.getuid?.() === 0)("another user's SQLite database", () => {
  afterAll(() => chmodSync(folder, 0o700))

  it.each([
    ['a read-only', 0o755, journal, /^6 rows$/],
    ['a read-only', 0o755, closedWal, /^6 rows$/],
    ['a read-only', 0o755, openWal, /^6 rows$/],
    ['a writable', 0o777, journal, /^6 rows$/],
    ['a writable', 0o777, closedWal, /^6 rows$/],
    ['a writable', 0o777, openWal, /^import-database-permission .*another user has the database open/],
  ])('in %s folder (%i, %o) is left as it was', async (_, mode, make, expected) => {
    const dsn = await make()
    chmodSync(folder, mode)
    const before = digestOf(sqlitePath(dsn))
    expect(asNobody(dsn, 'read')).toMatch(expected)
    expect(asNobody(dsn, 'write')).toMatch(/^import-database-permission /)
    expect(digestOf(sqlitePath(dsn))).toEqual(before)
  })

  it.each([journal, closedWal])('is changed only if its folder is writable too (%o)', async (make) => {
    const dsn = await make()
    chmodSync(sqlitePath(dsn), 0o666)
    chmodSync(folder, 0o755)
    expect(asNobody(dsn, 'write')).toMatch(/^import-database-permission /)
    chmodSync(folder, 0o777)
    expect(asNobody(dsn, 'write')).toBe('6 rows')
    expect(Object.keys(digestOf(sqlitePath(dsn)))).toEqual([basename(sqlitePath(dsn))])
  })
})

describe('SQLite only', () => {
  it.each([
    [journal, 1],
    [closedWal, 1],
    [openWal, 3],
  ])('leaves the source and its folder unchanged, byte for byte (%o)', async (make, files) => {
    const dsn = await make()
    const before = digestOf(sqlitePath(dsn))
    expect(Object.keys(before)).toHaveLength(files)
    // A dry run of a clean-up opens the database for writing.
    for (const access of ['read', 'write'] as const) {
      const database = await open(dsn, access)
      expect(await rowsOf(database)).toHaveLength(6)
      await database.close()
    }
    expect(digestOf(sqlitePath(dsn))).toEqual(before)
  })

  it('reads a database whose path has characters that are special in a URL', async () => {
    const path = join(folder, 'a #1 100%41.db')
    copyFileSync(sqlitePath(await closedWal()), path)
    const link = join(folder, `${freshName()}.db`)
    symlinkSync(path, link)
    expect(plain(await read(`sqlite:///${link}`))).toEqual(EXPECTED)
  })

  it('does not ignore a log that was copied without its `-shm` file', async () => {
    const source = sqlitePath(await openWal())
    const path = join(folder, `${freshName()}.db`)
    for (const suffix of ['', '-wal']) copyFileSync(source + suffix, path + suffix)
    const before = digestOf(path)
    const target = parseDsn(sensitive(`sqlite:///${path}`))
    await expect(openAirflowDatabase({ target, access: 'read', timeoutMs: 100 })).rejects.toThrow('not closed properly')
    expect(digestOf(path)).toEqual(before)
  })

  it('sees what other processes write between two reads', async () => {
    for (const at of [journalPlace, walPlace]) {
      const dsn = await at.make(createTables('sqlite', '3.3') + ordinaryRows('sqlite'))
      const database = await open(dsn)
      const logins: unknown[] = []
      for (const login of ['first', 'second', 'third']) {
        await at.query(dsn, `UPDATE connection SET login = '${login}'`)
        logins.push((await rowsOf(database))[0]?.columns['login'])
      }
      expect(logins).toEqual(['first', 'second', 'third'])
      await database.close()
    }
  })

  it('reads a single committed state while another process writes', async () => {
    // Without a connection pool, Airflow closes the database after each transaction, which removes the log.
    for (const [mode, between] of [
      ['WAL', ''],
      ['WAL', 'db.close()'],
      ['DELETE', ''],
      ['PERSIST', ''],
    ]) {
      const path = join(folder, `${freshName()}.db`)
      writeFileSync(
        `${path}.sql`,
        createTables('sqlite', '3.3') +
          Array.from({ length: 300 }, (_, id) =>
            insert('sqlite', 'variable', [variable(id + 1, { val: '0', description: 'x'.repeat(900) })]),
          ).join(''),
      )
      const program = `
import sqlite3, sys, time
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.execute("PRAGMA journal_mode=${mode}")
db.execute("PRAGMA cache_size=5")
db.execute("PRAGMA wal_autocheckpoint=50")
db.executescript(open(sys.argv[2]).read())
print("ready", flush=True)
n = 0
while True:
    n += 1
    db.execute("BEGIN IMMEDIATE")
    db.execute("UPDATE variable SET val = ?", (str(n),))
    if n % 3: db.execute("COMMIT")
    else:
        db.execute("UPDATE variable SET val = 'never'")
        db.execute("ROLLBACK")
    ${between}
    time.sleep(0.03)
    ${between && 'db = sqlite3.connect(sys.argv[1], isolation_level=None)'}
`
      const child = spawn(python, ['-c', program, path, `${path}.sql`], { stdio: ['ignore', 'pipe', 'inherit'] })
      await new Promise((resolve) => child.stdout.once('data', resolve))
      const gone = new Promise((resolve) => child.once('exit', resolve))
      const database = await open(`sqlite:///${path}`)
      try {
        const states = new Set<string>()
        // On a slow disk, the writer may need extra time to commit a third state.
        const giveUpAt = Date.now() + 15_000
        for (let round = 0; round < 12 || (states.size <= 2 && Date.now() < giveUpAt); round += 1) {
          const values = new Set((await rowsOf(database)).map(({ columns }) => columns['val']))
          expect(values.size).toBe(1)
          expect(values).not.toContain('never')
          states.add(String([...values][0]))
          await new Promise((resolve) => setTimeout(resolve, 10))
        }
        expect(states.size).toBeGreaterThan(2)
      } finally {
        child.kill('SIGKILL')
        await gone
        await database.close()
      }
    }
  })

  it('refuses the unfinished transaction of a killed process until it is rolled back', async () => {
    const path = join(folder, `${freshName()}.db`)
    writeFileSync(
      `${path}.sql`,
      createTables('sqlite', '3.3') +
        Array.from({ length: 300 }, (_, id) =>
          insert('sqlite', 'variable', [variable(id + 1, { val: 'old', description: 'x'.repeat(900) })]),
        ).join(''),
    )
    const program = `
import os, signal, sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.executescript(open(sys.argv[2]).read())
db.execute("PRAGMA cache_size=2")
db.execute("BEGIN IMMEDIATE")
db.execute("UPDATE variable SET val = 'half'")
db.execute("INSERT INTO variable (id, key, val) VALUES (1000, 'more', '${'y'.repeat(9000)}')")
os.kill(os.getpid(), signal.SIGKILL)
`
    expect(() => execFileSync(python, ['-c', program, path, `${path}.sql`], { stdio: 'ignore' })).toThrow(
      'Command failed',
    )
    expect(readdirSync(folder)).toContain(`${path.slice(folder.length + 1)}-journal`)
    expect(readFileSync(path).includes('half')).toBe(true)
    const before = digestOf(path)
    await expect(open(`sqlite:///${path}`)).rejects.toThrow('not closed properly')
    expect(digestOf(path)).toEqual(before)
    await walPlace.query(`sqlite:///${path}`, 'SELECT 1 FROM variable')
    const database = await open(`sqlite:///${path}`)
    const rows = await rowsOf(database)
    await database.close()
    expect(rows).toHaveLength(300)
    expect(new Set(rows.map(({ columns }) => columns['val']))).toEqual(new Set(['old']))
  })

  it('reports invalid UTF-8 and keeps NUL characters', async () => {
    const dsn = await journalPlace.make(
      createTables('sqlite', '3.3') +
        insert('sqlite', 'connection', [connection(1), connection(2)]) +
        insert('sqlite', 'variable', [variable(1), variable(2)]) +
        "UPDATE connection SET host = CAST(X'636166E9' AS TEXT), login = X'FFFE' WHERE id = 1; UPDATE variable SET val = CAST(X'610062' AS TEXT) WHERE id = 2; UPDATE connection SET port = '5432' WHERE id = 2;",
    )
    const { found, findings } = await read(dsn)
    expect(findings).toMatchObject([
      { code: 'import-row-bytes', id: 'conn_1', text: 'the row contains binary data in the host, login columns' },
    ])
    expect(found.map(({ id, data }) => [id, data.reveal()])).toEqual([
      ['conn_2', { conn_type: 'postgres', port: 5432 }],
      ['var_1', { value: 'value 1' }],
      ['var_2', { value: 'a\0b' }],
    ])
  })

  it('reads the log of a killed process', async () => {
    const source = sqlitePath(await openWal())
    const path = join(folder, `${freshName()}.db`)
    for (const suffix of ['', '-wal', '-shm']) copyFileSync(source + suffix, path + suffix)
    const before = digestOf(path)
    expect(plain(await read(`sqlite:///${path}`))).toEqual(EXPECTED)
    expect(digestOf(path)).toEqual(before)
  })

  it('reads a database in UTF-16', async () => {
    const dsn = await journalPlace.make(
      `PRAGMA encoding = 'UTF-16le'; ${createTables('sqlite', '3.3')}${ordinaryRows('sqlite')}`,
    )
    expect(plain(await read(dsn))).toEqual(EXPECTED)
  })

  it('reports a file that is missing, is not a database, or is corrupt', async () => {
    await expect(read(`sqlite:///${folder}/none.db`)).rejects.toMatchObject({ code: 'import-database-file' })
    const text = join(folder, 'text.db')
    writeFileSync(text, 'planted: no database')
    await expect(read(`sqlite:///${text}`)).rejects.toMatchObject({ code: 'import-database-file' })
    const torn = await journalPlace.make(createTables('sqlite', '3.3') + ordinaryRows('sqlite'))
    writeFileSync(sqlitePath(torn), readFileSync(sqlitePath(torn)).subarray(0, 5000))
    await expect(read(torn)).rejects.toMatchObject({ code: 'import-database-failed' })
  })

  it('waits for a lock that Airflow holds, then reports that the database is busy', async () => {
    for (const at of [journalPlace, walPlace]) {
      const dsn = await at.make(createTables('sqlite', '3.3') + ordinaryRows('sqlite'))
      const program = `
import sqlite3, sys, time
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.execute("BEGIN IMMEDIATE")
print("locked", flush=True)
time.sleep(float(sys.argv[2]))
db.execute("ROLLBACK")
`
      const target = parseDsn(sensitive(dsn))
      for (const [holdS, expected] of [
        ['60', 'import-database-busy'],
        ['0.4', undefined],
      ] as const) {
        const child = spawn(python, ['-c', program, sqlitePath(dsn), holdS], {
          stdio: ['ignore', 'pipe', 'inherit'],
        })
        await new Promise((resolve) => child.stdout.once('data', resolve))
        const database = await openAirflowDatabase({
          target,
          access: 'write',
          timeoutMs: expected === undefined ? 10_000 : 300,
        })
        const [row] = await rowsOf(database)
        if (row === undefined) throw new Error('no rows')
        const change = database.changeRows([
          { table: row.table, rowId: row.rowId, before: row.columns, after: emptiedColumns(row) },
        ])
        if (expected === undefined) await change
        else await expect(change).rejects.toMatchObject({ code: expected })
        child.kill('SIGKILL')
        await database.close()
      }
    }
  })
})
