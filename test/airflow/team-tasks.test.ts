/**
 * A real Airflow runs each team's DAG with the settings that Plenum prints for that team. Runs against HashiCorp Vault.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { parse, stringify } from 'yaml'
import { isVerified, silent, verifyOpenHub } from '../../src/api/index.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { MIGRATE, pythonOf } from './airflow.helper.ts'
import { type Backend, startBackend } from './backend.helper.ts'
import { GETS, makeAirflow, NO_CONNECTION, TEAMS } from './team-airflow.helper.ts'

useTeamsTarget()
vi.setConfig({ testTimeout: 600_000 })

it("isolates each team's tasks on Airflow 2.11, with a provider that accepts only one path", async () => {
  const hub = await new TeamsHub()
    .declare({ airflow: { version: '2.11', provider: '4.7.1', backend: 'provider' } })
    .up()
  const { home, config, airflow, got, parseDags } = await makeAirflow('2.11', hub)
  // The DAG processor of 2.11.2 uses this module without importing it, and nothing else in this installation imports
  // it.
  writeFileSync(join(home, 'config/airflow_local_settings.py'), 'import multiprocessing.connection\n')
  await parseDags('trading', {}, [MIGRATE])
  expect(got('analytics.parsed')).toBeUndefined()
  for (const project of TEAMS) {
    await airflow([['dags', 'test', project]], await config({ format: 'json', project }))
    expect(got(`${project}.ran`)).toEqual({ ...GETS[project], central: NO_CONNECTION })
  }
  const verified = await verifyOpenHub(hub.open(), {
    python: pythonOf('2.11'),
    observer: silent,
    signal: AbortSignal.timeout(200_000),
  })
  expect([isVerified(verified), verified.real?.findings.length]).toEqual([true, 12])
})

it('isolates the teams of the example hub and reverts that while Airflow reads, with no failed lookup', async () => {
  const example = join(import.meta.dirname, '../../examples/hub')
  const hub = new TeamsHub()
  writeFileSync(join(hub.folder, '.env'), readFileSync(join(example, '.env.example')))
  await hub
    .declare({
      teams: 'together',
      projects: stringify(parse(readFileSync(join(example, 'plenum.yaml'), 'utf8')).projects),
    })
    .up()
  const { entries, projects } = hub.open().hub
  const started = async (sourced: string) => {
    const backend = await startBackend('3.4', { home: join(hub.folder, '.plenum'), sourced })
    onTestFinished(() => backend.stop())
    return backend
  }
  const workers = new Map<string, Backend>()
  const giveAllOneRole = async () => {
    const backend = await started(join(hub.folder, '.plenum/airflow.env'))
    for (const { name } of projects) workers.set(name, backend)
  }
  const readAll = async () => {
    const answers = []
    for (const { kind, id, project } of entries)
      if (kind !== 'secret') answers.push(await workers.get(project)?.ask(kind, id))
    return answers
  }
  await giveAllOneRole()
  const first = await readAll()
  expect(first).not.toContain(null)
  expect(JSON.stringify(first)).toContain('broker.example.com')
  const moveTo = async (teams: string) => {
    const step = { isDone: false }
    const moving = hub
      .declare({ teams })
      .up()
      .finally(() => (step.isDone = true))
    while (!step.isDone) expect(await readAll()).toEqual(first)
    await moving
    expect(await readAll()).toEqual(first)
  }
  await moveTo('moving')
  for (const { name } of projects) workers.set(name, await started(hub.file(`team-${name}`, 'airflow.env')))
  await moveTo('apart')
  expect(await workers.get('analytics')?.ask('connection', 'project_trading_broker')).toBeNull()
  await moveTo('moving')
  await giveAllOneRole()
  await moveTo('together')
})
