/**
 * Real Airflow runs a DAG of each team with the settings that Plenum prints for that team. Runs against the embedded
 * server, and against OpenBao.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { parse, stringify } from 'yaml'
import { type AirflowConfigOptions, configureAirflow, isVerified, silent, verifyOpenHub } from '../../src/index.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { type AirflowLine, environmentOf, pythonOf, run } from './airflow.helper.ts'
import { startApiServer } from './api-server.helper.ts'
import { type Backend, startBackend } from './backend.helper.ts'
import { startChild, until } from './child.helper.ts'
import { migrate, STARTERS } from './database.helper.ts'

useTeamsTarget()
vi.setConfig({ testTimeout: 600_000 })

const TEAMS = ['trading', 'analytics'] as const
const NO_CONNECTION = expect.stringContaining("isn't defined")
const NO_VARIABLE = expect.stringMatching(/not found|does not exist/)
const SHARED = { prices: 'prices', logs: 'logs', region: 'north' }
const GETS = {
  trading: { ...SHARED, broker: 'broker', symbols: 'AAPL', warehouse: NO_CONNECTION, day: NO_VARIABLE },
  analytics: { ...SHARED, broker: NO_CONNECTION, symbols: NO_VARIABLE, warehouse: 'warehouse', day: 'monday' },
}

/** An Airflow on PostgreSQL, with `team_dag.py` in a folder for each team. */
async function makeAirflow(line: AirflowLine, hub: TeamsHub) {
  const home = join(hub.folder, 'home')
  const database = await STARTERS.postgres()
  onTestFinished(() => database?.stop())
  await database?.makeHome(home, 'teams')
  await migrate(line, home)
  for (const team of TEAMS) {
    mkdirSync(join(home, 'dags', team), { recursive: true })
    copyFileSync(join(import.meta.dirname, 'team_dag.py'), join(home, 'dags', team, `${team}.py`))
  }
  const { _AIRFLOW_PROCESS_CONTEXT: _, ...base } = environmentOf(home)
  const config = async (options: Omit<AirflowConfigOptions, 'observer'>) =>
    parse((await configureAirflow(hub.open(), { ...options, observer: silent })).text)
  const airflow = async (words: readonly string[], env: Record<string, string>) => {
    const { status, out, errors } = await run(pythonOf(line), ['-m', 'airflow', ...words], {
      cwd: home,
      env: { ...base, ...env },
    })
    expect(status, out + errors).toBe(0)
  }
  const got = (name: string): unknown =>
    existsSync(join(home, name)) ? JSON.parse(readFileSync(join(home, name), 'utf8')) : undefined
  const parseDags = async (project: (typeof TEAMS)[number], env: Record<string, string>) => {
    const { command, environment } = await config({ format: 'compose', project, process: 'dag-processor' })
    await airflow([...command.map((word: string) => word.replace('/opt/airflow', home)), '--num-runs', '1'], {
      ...env,
      ...environment,
    })
    expect(got(`${project}.parsed`)).toMatchObject(GETS[project])
  }
  return { home, base, config, airflow, got, parseDags }
}

// Airflow's own teams change nothing in what it asks of Vault, so one server is enough for them.
it.each(process.env['PLENUM_TEST_VAULT_ADDR'] === undefined ? [false, true] : [false])(
  'keeps the tasks of Airflow 3.3 apart, also by way of the API server (multi_team: %s)',
  async (isMultiTeam) => {
    const hub = await new TeamsHub().declare().up()
    const { home, base, config, airflow, got, parseDags } = await makeAirflow('3.3', hub)
    const bundles = TEAMS.map((name) => ({
      name,
      classpath: 'airflow.dag_processing.bundles.local.LocalDagBundle',
      kwargs: { path: join(home, 'dags', name) },
      ...(isMultiTeam ? { team_name: name } : {}),
    }))
    const common = {
      AIRFLOW__CORE__MULTI_TEAM: String(isMultiTeam),
      AIRFLOW__CORE__PARALLELISM: '1',
      AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT: '200',
      AIRFLOW__DAG_PROCESSOR__DAG_FILE_PROCESSOR_TIMEOUT: '200',
      AIRFLOW__API_AUTH__JWT_SECRET: 'for this test alone '.repeat(4),
      AIRFLOW__DAG_PROCESSOR__DAG_BUNDLE_CONFIG_LIST: JSON.stringify(bundles),
    }
    if (isMultiTeam) await airflow(['teams', 'sync'], common)
    for (const team of TEAMS) await parseDags(team, common)
    // Only the API server has this connection. A task that gets it has asked the API server for the others too.
    const central = { ...common, ...(await config({ format: 'json' })), AIRFLOW_CONN_CENTRAL: 'http://central' }
    const server = await startApiServer('3.3', home, central)
    onTestFinished(() => server.stop())
    for (const project of TEAMS) {
      await server.request('POST', `dags/${project}/dagRuns`, { logical_date: null })
      // The LocalExecutor of this scheduler is the team's worker.
      const env = {
        ...base,
        ...common,
        ...(await config({ format: 'json', project })),
        AIRFLOW__CORE__EXECUTION_API_SERVER_URL: `${server.address}/execution/`,
      }
      const worker = startChild(pythonOf('3.3'), ['-m', 'airflow', 'scheduler', '--skip-serve-logs'], {
        cwd: home,
        env,
      })
      const answers = await until(async () => got(`${project}.ran`), { everyMs: 200, timeoutMs: 180_000 })
      await worker.stop()
      expect(answers, worker.said()).toEqual({ ...GETS[project], central: 'central' })
    }
  },
)

it('keeps the tasks of Airflow 2.11 apart, with a provider that takes one path', async () => {
  const hub = await new TeamsHub().declare({ airflow: { version: '2.11', provider: '4.7.1' } }).up()
  const { home, config, airflow, got, parseDags } = await makeAirflow('2.11', hub)
  // The DAG processor of 2.11.2 uses this module without importing it, and nothing else in this installation does.
  writeFileSync(join(home, 'config/airflow_local_settings.py'), 'import multiprocessing.connection\n')
  await parseDags('trading', {})
  expect(got('analytics.parsed')).toBeUndefined()
  for (const project of TEAMS) {
    await airflow(['dags', 'test', project], await config({ format: 'json', project }))
    expect(got(`${project}.ran`)).toEqual({ ...GETS[project], central: NO_CONNECTION })
  }
  const verified = await verifyOpenHub(hub.open(), {
    python: pythonOf('2.11'),
    observer: silent,
    signal: AbortSignal.timeout(200_000),
  })
  expect([isVerified(verified), verified.real?.findings.length]).toEqual([true, 12])
})

it('moves the example hub over and back while Airflow reads, without a failed look-up', async () => {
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
    const backend = await startBackend('3.3', { home: join(hub.folder, '.plenum'), sourced })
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
