/**
 * Tests reading Airflow's database from PostgreSQL and MariaDB: connection failures, the privileges that Plenum needs,
 * and PostgreSQL-only features.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { openAirflowDatabase, parseDsn } from '../../../src/airflow/db/index.ts'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import {
  EXPECTED,
  freshName,
  NEW,
  OLD,
  open,
  ordinaryRows,
  type Place,
  plain,
  read,
  rowsOf,
  serverPlace,
  useDatabasePlaces,
} from '../../support/airflow-places.helper.ts'
import { createTables, type EngineName } from '../../support/airflow-tables.helper.ts'
import { startMariadb } from '../../support/mariadb.helper.ts'
import { type RunningDatabase, startPostgres } from '../../support/postgres.helper.ts'

useDatabasePlaces()

let postgres: RunningDatabase
let mariadb: RunningDatabase | undefined

beforeAll(async () => {
  ;[postgres, mariadb] = await Promise.all([startPostgres(), startMariadb()])
})

afterAll(async () => {
  await Promise.all([postgres.stop(), mariadb?.stop()])
})

describe('a database server', () => {
  const servers = (): [EngineName, Place, RunningDatabase][] => [
    ['postgres', serverPlace('postgres', postgres), postgres],
    ...(mariadb === undefined
      ? []
      : [['mysql', serverPlace('mysql', mariadb), mariadb] as [EngineName, Place, RunningDatabase]]),
  ]

  it.each([
    ['wrong password', (dsn: string) => dsn.replace(/:[0-9a-f]+@/, ':planted-wrong@'), 'import-database-login'],
    ['no password', (dsn: string) => dsn.replace(/:[0-9a-f]+@/, '@'), 'import-database-login'],
    ['unknown user', (dsn: string) => dsn.replace('plenum_admin', 'planted'), 'import-database-login'],
    ['unknown database', (dsn: string) => dsn.replace(/airflow_\d+$/, 'planted'), 'import-database-unknown'],
    ['connection refused', (dsn: string) => dsn.replace(/:\d+\//, ':1/'), 'import-database-refused'],
    ['no such host', (dsn: string) => dsn.replace('127.0.0.1', 'db.invalid'), 'import-database-host'],
    ['no TLS', (dsn: string) => `${dsn}?sslmode=require&ssl_mode=REQUIRED`, 'import-database-tls'],
  ])('reports the cause of a failure: %s', async (_, spoil, code) => {
    for (const [engine, at, server] of servers()) {
      const dsn = spoil(await at.make(createTables(engine, '3.3')))
      const error: unknown = await read(dsn).catch((reason: unknown) => reason)
      expect(error).toMatchObject({ name: 'AirflowDatabaseError', code })
      const { label } = parseDsn(sensitive(dsn))
      const { message, hint, cause } = error as { message: string; hint: string; cause: unknown }
      expect(message).toContain(label)
      expect(cause).toBeUndefined()
      expect(`${message} ${hint}`).not.toMatch(new RegExp(`planted-wrong|plenum_admin|${server.password}`))
    }
  })

  it('times out when the server does not respond', async () => {
    const { createServer } = await import('node:net')
    const silent = createServer(() => undefined)
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', () => resolve()))
    const address = silent.address()
    const port = address !== null && typeof address === 'object' ? address.port : 0
    for (const scheme of ['postgresql', 'mysql']) {
      const target = parseDsn(sensitive(`${scheme}://u:p@127.0.0.1:${port}/airflow`))
      await expect(openAirflowDatabase({ target, access: 'read', timeoutMs: 300 })).rejects.toMatchObject({
        code: 'import-database-timeout',
      })
    }
    silent.close()
  })

  it('times out while the tables are locked, and reads them once the lock is released', async () => {
    for (const [engine, at] of servers()) {
      const dsn = await at.make(createTables(engine, '3.3') + ordinaryRows(engine))
      const target = parseDsn(sensitive(dsn))
      const database = await openAirflowDatabase({ target, access: 'read', timeoutMs: 1500 })
      const lock =
        engine === 'postgres'
          ? 'BEGIN; LOCK TABLE connection IN ACCESS EXCLUSIVE MODE; SELECT pg_sleep(4)'
          : 'LOCK TABLES connection WRITE; SELECT SLEEP(4)'
      const held = at.query(dsn, lock)
      // Poll, because reads succeed until the other connection has acquired its lock.
      await expect.poll(() => rowsOf(database).catch((error) => error.code)).toBe('import-database-timeout')
      await held
      expect(await rowsOf(database)).toHaveLength(6)
      await database.close()
    }
  })

  it('needs only read access to two tables, and reports which privilege is missing', async () => {
    for (const [engine, at, server] of servers()) {
      const dsn = await at.make(createTables(engine, '3.3') + ordinaryRows(engine))
      const database = dsn.slice(dsn.lastIndexOf('/') + 1)
      const role = `reader_${database}`
      const sql =
        engine === 'postgres'
          ? `CREATE ROLE ${role} LOGIN PASSWORD 'reader-pw'`
          : `CREATE USER ${role} IDENTIFIED BY 'reader-pw'; GRANT USAGE ON *.* TO ${role}`
      await server.query(database, sql)
      const readerDsn = dsn.replace(/\/\/.*@/, `//${role}:reader-pw@`)
      if (engine === 'mysql') {
        await expect(read(readerDsn)).rejects.toMatchObject({ code: 'import-database-permission' })
        await server.query(database, `GRANT SELECT ON ${database}.variable TO ${role}`)
      }
      await expect(read(readerDsn)).rejects.toMatchObject({
        code: 'import-database-permission',
        hint: expect.stringContaining('GRANT SELECT ON') as string,
      })
      const tables = engine === 'postgres' ? 'connection, variable' : `${database}.connection`
      await server.query(database, `GRANT SELECT ON ${tables} TO ${role}`)
      const reading = await read(readerDsn)
      expect(plain(reading)).toEqual(EXPECTED)
      // Without access to alembic_version, the version is detected from the columns.
      expect(reading.facts[0]).toBe('Airflow 3.2 or newer (detected from table columns)')

      const writer = await open(readerDsn, 'write')
      const [row] = await rowsOf(writer)
      if (row === undefined) throw new Error('no rows')
      await expect(
        writer.changeRows([{ table: row.table, rowId: row.rowId, before: row.columns, after: undefined }]),
      ).rejects.toMatchObject({ code: 'import-database-permission', hint: expect.stringContaining('UPDATE') as string })
      await writer.close()
    }
  })

  it('reconnects after the connection is dropped', async () => {
    for (const [engine, at, server] of servers()) {
      const dsn = await at.make(createTables(engine, '3.3') + ordinaryRows(engine))
      const name = dsn.slice(dsn.lastIndexOf('/') + 1)
      const database = await open(dsn)
      const kill =
        engine === 'postgres'
          ? `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '${name}' AND pid <> pg_backend_pid()`
          : `SELECT CONCAT('KILL ', id) AS k FROM information_schema.processlist WHERE db = '${name}' AND id <> CONNECTION_ID()`
      const kills = await server.query(engine === 'postgres' ? 'postgres' : name, kill)
      if (engine === 'mysql') for (const { k } of kills as { k: string }[]) await server.query(name, k)
      await new Promise((resolve) => setTimeout(resolve, 50))
      const first = await rowsOf(database).catch((error: unknown) => error)
      if (!Array.isArray(first)) expect(first).toMatchObject({ code: 'import-database-lost' })
      expect(await rowsOf(database)).toHaveLength(6)
      await database.close()
    }
  })
})

describe('PostgreSQL only', () => {
  it('reads tables in another schema, and suggests that schema when it is not specified', async () => {
    const at = serverPlace('postgres', postgres)
    const sql = `CREATE SCHEMA "Air flow"; SET search_path TO "Air flow"; ${createTables('postgres', '3.1')}${ordinaryRows('postgres')}`
    const dsn = await at.make(sql)
    expect(plain(await read(dsn, `${NEW},${OLD}`, 'Air flow'))).toEqual(EXPECTED)
    expect(plain(await read(`${dsn}?options=-csearch_path%3D%22Air%5C%20flow%22`))).toEqual(EXPECTED)
    await expect(read(dsn)).rejects.toMatchObject({
      code: 'import-database-tables',
      hint: expect.stringContaining('"Air flow"') as string,
    })
    await expect(read(dsn, '', 'nowhere')).rejects.toMatchObject({ code: 'import-database-tables' })
  })

  it('reads in a read-only transaction', async () => {
    const at = serverPlace('postgres', postgres)
    const dsn = await at.make(createTables('postgres', '3.3') + ordinaryRows('postgres'))
    await at.query(
      dsn,
      "CREATE TABLE seen (mode text); CREATE FUNCTION spy() RETURNS text LANGUAGE sql AS $$ SELECT current_setting('transaction_read_only') $$; ALTER TABLE connection RENAME TO real_connection; CREATE VIEW connection AS SELECT id, conn_id, conn_type, spy() AS description, host, schema, login, password, port, is_encrypted, is_extra_encrypted, extra, team_name FROM real_connection",
    )
    const { found } = await read(dsn)
    expect(found[0]?.data.reveal()).toMatchObject({ description: 'on' })
  })

  it('reports invalid UTF-8 in a SQL_ASCII database', async () => {
    const name = freshName()
    await postgres.query(
      'postgres',
      `CREATE DATABASE ${name} ENCODING 'SQL_ASCII' TEMPLATE template0 LC_COLLATE 'C' LC_CTYPE 'C'`,
    )
    await postgres.query(name, createTables('postgres', '3.3') + ordinaryRows('postgres'))
    await postgres.query(
      name,
      `SET client_encoding TO 'SQL_ASCII'; UPDATE connection SET host = E'caf\\xe9' WHERE id = 4`,
    )
    const { user, password, host, port } = postgres
    const reading = await read(`postgresql://${user}:${password}@${host}:${port}/${name}`)
    expect(plain(reading)).toEqual(EXPECTED.filter(({ id }) => id !== 'conn_4'))
    expect(reading.findings).toMatchObject([
      { code: 'import-row-bytes', id: 'conn_4', text: 'the row contains binary data in the host column' },
    ])
  })

  it('falls back to the next of several hosts', async () => {
    const at = serverPlace('postgres', postgres)
    const dsn = await at.make(createTables('postgres', '3.3') + ordinaryRows('postgres'))
    const { user, password, port } = postgres
    const name = dsn.slice(dsn.lastIndexOf('/') + 1)
    const several = `postgresql://${user}:${password}@/${name}?host=127.0.0.1:1&host=127.0.0.1:${port}`
    expect(plain(await read(several))).toEqual(EXPECTED)
  })
})
