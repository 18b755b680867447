/**
 * Two Airflow databases that have one row in common are imported into one hub and cleaned up. `import undo` must restore
 * only each database's own rows. Common rows occur in practice, because Airflow's default connections have the same ids
 * everywhere.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startTestServer, type TestServer } from '../../../src/api/testing.ts'
import { useDatabasePlaces, variable, journalPlace } from '../../support/airflow-places.helper.ts'
import { createTables, insert } from '../../support/airflow-tables.helper.ts'
import { type Ran, runPlenum } from '../../support/plenum.helper.ts'

useDatabasePlaces()

const work = mkdtempSync(join(tmpdir(), 'plenum-two-databases-'))
const hub = join(work, 'hub')
let server: TestServer

beforeAll(async () => {
  server = await startTestServer({ mount: null })
  mkdirSync(hub)
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1\nhub: two\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: { vault: { address: "${server.address}" } }\nprojects: { trading: {} }\n`,
  )
})
afterAll(async () => {
  await server.close()
  rmSync(work, { recursive: true, force: true })
})

function importWith(...args: string[]): Promise<Ran> {
  return runPlenum(['import', ...args], {
    cwd: hub,
    env: { HOME: work, XDG_CONFIG_HOME: join(work, 'config'), VAULT_TOKEN: server.rootToken.reveal() },
  })
}

it('restores only its own rows to each database', async () => {
  const row = insert('sqlite', 'variable', [variable(1, { val: 'planted-value' })])
  const one = await journalPlace.make(createTables('sqlite', '3.3') + row)
  const two = await journalPlace.make(createTables('sqlite', '3.3') + row)
  const rowsOf = (dsn: string): Promise<unknown[]> => journalPlace.query(dsn, 'SELECT key, val FROM variable')
  const whole = await rowsOf(one)
  const well = async (run: Promise<Ran>): Promise<Ran> => {
    const ran = await run
    expect(ran.status, `${ran.stdout}${ran.stderr}`).toBe(0)
    return ran
  }
  for (const dsn of [one, two]) await well(importWith('airflow-db', '--dsn', dsn, '--project', 'trading', '--yes'))
  await well(importWith('finish', 'airflow-db', '--dsn', one, '--project', 'trading', '--remove', '--yes'))
  const finished = await well(
    importWith('finish', 'airflow-db', '--dsn', two, '--project', 'trading', '--remove', '--yes'),
  )
  expect(finished.stderr).toMatch(/`plenum import undo \S+ --dsn URL`/)
  expect([await rowsOf(one), await rowsOf(two)]).toEqual([[], []])

  const listed = await well(importWith('undo', 'list', '--json'))
  const { records } = JSON.parse(listed.stdout) as { records: { id: string; database: string }[] }
  const labels = [two, one].map((dsn) => `SQLite file ${dsn.replace('sqlite:///', '')}`)
  expect(records.map(({ database }) => database)).toEqual(labels)

  // The newest undo record belongs to the second database.
  const wrong = await importWith('undo', records[0]?.id ?? '', '--dsn', one, '--yes')
  expect([wrong.status, wrong.stderr]).toEqual([1, expect.stringContaining('finish-other-database')])
  expect(wrong.stderr).toContain(`from ${labels[0]}, not from ${labels[1]}`)
  expect([await rowsOf(one), await rowsOf(two)]).toEqual([[], []])

  await well(importWith('undo', '--dsn', one, '--yes'))
  expect([await rowsOf(one), await rowsOf(two)]).toEqual([whole, []])
  const none = await importWith('undo', '--dsn', one, '--yes')
  expect([none.status, none.stderr]).toEqual([1, expect.stringContaining('finish-other-database')])

  // Simulate that the second database has since been reset, and that a new row has an old row's id.
  const moved = await journalPlace.make(
    `${createTables('sqlite', '3.3')}INSERT INTO variable (key, val, is_encrypted) VALUES ('new', 'x', 0);`,
  )
  expect((await importWith('undo', '--dsn', moved, '--yes')).stderr).toContain('--restored')
  await well(importWith('undo', '--dsn', moved, '--restored', '--yes'))
  expect(await rowsOf(moved)).toEqual([{ key: 'new', val: 'x' }, ...whole])
})
