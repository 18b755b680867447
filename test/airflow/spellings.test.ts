/**
 * Airflow finds `AIRFLOW_VAR_TIDE_TABLE` for both `TIDE_TABLE` and `tide_table`. After `plenum import env-file` moves
 * the variable from the file to Vault, the real VaultBackend must also find it under both names, because the DAGs use
 * both.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { AIRFLOW_LINES } from './airflow.helper.ts'
import { startBackend } from './backend.helper.ts'
import { hubFolder } from './hub.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-spellings-'))
const hub = hubFolder(work)
const env = join(work, '.env')

beforeAll(async () => {
  mkdirSync(join(work, 'dags'))
  writeFileSync(
    env,
    'AIRFLOW_VAR_TIDE_TABLE=north\nAIRFLOW_CONN_PILOT_DB=postgres://pilot:secret@db.example.com/pilots\n',
  )
  writeFileSync(
    join(work, 'dags/arrivals.py'),
    'Variable.get("TIDE_TABLE"), Variable.get("tide_table"), Connection.get("PILOT_DB")\n',
  )
  for (const how of [['env-file'], ['finish', 'env-file', '--remove']]) {
    const ran = await hub.plenum(['import', ...how, env, '--port', '0', '--yes'])
    expect(ran.status, ran.errors).toBe(0)
  }
  await hub.up()
})
afterAll(async () => {
  await hub.down()
  rmSync(work, { recursive: true, force: true })
})

it.each(AIRFLOW_LINES)('Airflow %s finds every spelling that its DAGs use', async (line) => {
  expect(readFileSync(env, 'utf8')).toBe('')
  const home = join(work, `airflow-${line}`)
  mkdirSync(home)
  const backend = await startBackend(line, { home, sourced: hub.settings })
  try {
    expect(await backend.ask('variable', 'TIDE_TABLE')).toEqual({ str: 'north' })
    expect(await backend.ask('variable', 'tide_table')).toEqual({ str: 'north' })
    expect(await backend.ask('connection', 'PILOT_DB')).toMatchObject({ host: { str: 'db.example.com' } })
    expect(await backend.ask('connection', 'pilot_db')).toMatchObject({ host: { str: 'db.example.com' } })
    expect(await backend.ask('connection', 'pilotdb')).toBeNull()
  } finally {
    await backend.stop()
  }
})
