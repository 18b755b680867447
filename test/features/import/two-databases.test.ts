/**
 * Two Airflow databases with one row in common are both imported into one hub and cleaned up. `--undo` must give each
 * database its own rows, and none of the other's. This happens, because Airflow's default connections have the same ids
 * everywhere.
 */
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startTestServer, type TestServer } from '../../../src/testing/index.ts'
import { removePlaces, variable, wasmPlace } from '../../support/airflow-places.helper.ts'
import { createTables, insert } from '../../support/airflow-tables.helper.ts'

const main = join(import.meta.dirname, '../../../dist/cli/main.js')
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
  removePlaces()
  rmSync(work, { recursive: true, force: true })
})

interface Ran {
  readonly status: number | null
  readonly out: string
  readonly errors: string
}

function plenum(dsn: string, ...args: string[]): Promise<Ran> {
  const child = spawn(process.execPath, [main, 'import', 'airflow-db', '--dsn', dsn, ...args], {
    cwd: hub,
    env: {
      PATH: process.env['PATH'] ?? '',
      HOME: work,
      XDG_CONFIG_HOME: join(work, 'config'),
      VAULT_TOKEN: server.rootToken.reveal(),
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let [out, errors] = ['', '']
  child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()))
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()))
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (status) => resolve({ status, out, errors }))
  })
}

// The timeout is long, because the test runs a dozen commands one after the other.
it('each gets back its own rows', async () => {
  const row = insert('sqlite', 'variable', [variable(1, { val: 'planted-value' })])
  const one = await wasmPlace.make(createTables('sqlite', '3.3') + row)
  const two = await wasmPlace.make(createTables('sqlite', '3.3') + row)
  const rowsOf = (dsn: string): Promise<unknown[]> => wasmPlace.query(dsn, 'SELECT key, val FROM variable')
  const whole = await rowsOf(one)
  const well = async (run: Promise<Ran>): Promise<Ran> => {
    const ran = await run
    expect(ran.status, `${ran.out}${ran.errors}`).toBe(0)
    return ran
  }
  for (const dsn of [one, two]) {
    await well(plenum(dsn, '--project', 'trading', '--yes'))
    await well(plenum(dsn, '--project', 'trading', '--finish=remove', '--yes'))
    expect(await rowsOf(dsn)).toEqual([])
  }

  const listed = await well(plenum(one, '--undo', '--list', '--json'))
  const { records } = JSON.parse(listed.out) as { records: { id: string; database: string }[] }
  const labels = [two, one].map((dsn) => `SQLite file ${dsn.replace('sqlite:///', '')}`)
  expect(records.map(({ database }) => database)).toEqual(labels)

  // The newest record is that of the second database.
  const wrong = await plenum(one, '--undo', records[0]?.id ?? '', '--yes')
  expect([wrong.status, wrong.errors]).toEqual([1, expect.stringContaining('finish-other-database')])
  expect(wrong.errors).toContain(`from ${labels[0]}, not from ${labels[1]}`)
  expect([await rowsOf(one), await rowsOf(two)]).toEqual([[], []])

  await well(plenum(one, '--undo', '--yes'))
  expect([await rowsOf(one), await rowsOf(two)]).toEqual([whole, []])
  const none = await plenum(one, '--undo', '--yes')
  expect([none.status, none.errors]).toEqual([1, expect.stringContaining('finish-other-database')])

  // The second database has moved to another file since.
  const moved = await wasmPlace.make(createTables('sqlite', '3.3'))
  expect((await plenum(moved, '--undo', '--yes')).errors).toContain('--restored')
  await well(plenum(moved, '--undo', '--restored', '--yes'))
  expect(await rowsOf(moved)).toEqual(whole)
}, 300_000)
