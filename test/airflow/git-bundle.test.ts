/** With the git provider's DAG bundle, an outage sends the alerts, and the DAG processor keeps running. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { environmentOf, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { startApiServer } from './api-server.helper.ts'
import { startChild } from './child.helper.ts'
import { STARTERS } from './database.helper.ts'
import { startSealableHub } from './sealable.helper.ts'

const LINE = '3.4'
const PATIENT = { timeout: 300_000, interval: 500 }
const cache = join(import.meta.dirname, '../../.cache')
const provider = join(cache, 'git-provider')

const hubText = (_: string, address: string) => `version: 1
hub: quay
airflow: { version: "${LINE}", provider: "4.8", backend: plenum, alerts: [pager, variable:room] }
environments:
  dev: { vault: { address: "${address}" }, airflow_location: { command: ["${pythonOf(LINE)}"] } }
projects:
  shop:
    connections:
      pager: { conn_type: http, host: right, password: { generate: {} } }
    variables: { room: kept }
`

it('sends the alerts of a DAG from git, also from a worker that starts in the outage', {
  timeout: 1_200_000,
}, async () => {
  const pinned = ['-r', join(import.meta.dirname, 'requirements-git.txt')]
  const place = ['--python', pythonOf(LINE), '--target', provider]
  execFileSync(join(cache, 'uv/bin/uv'), ['pip', 'install', '--quiet', '--no-deps', ...place, ...pinned])
  const hub = await startSealableHub(LINE, hubText)
  onTestFinished(() => hub.close())
  const database = await STARTERS.postgres()
  onTestFinished(() => database?.stop())
  const [home, repository] = [join(hub.folder, 'airflow'), join(hub.folder, 'repository')]
  await database?.makeHome(home, 'bundle')
  mkdirSync(join(home, 'got'))
  cpSync(join(import.meta.dirname, 'alerting_dag.py'), join(repository, 'alerting.py'))
  for (const line of ['init -b main', 'add .', '-c user.name=test -c user.email=test@example.com commit -m dags'])
    execFileSync('git', line.split(' '), { cwd: repository })
  // Only Airflow's settings name this connection.
  await hub.api('secret/data/airflow/connections/repo', { data: { conn_type: 'git', host: repository } })

  const { _AIRFLOW_PROCESS_CONTEXT: _, ...base } = environmentOf(home)
  const bundle = {
    name: 'repo',
    classpath: 'airflow.providers.git.bundles.git.GitDagBundle',
    kwargs: { tracking_ref: 'main', git_conn_id: 'repo' },
  }
  const env: Record<string, string> = {
    ...base,
    ...hub.settings,
    PATH: [dirname(pythonOf(LINE)), process.env['PATH']].join(delimiter),
    PYTHONPATH: [hub.settings['PYTHONPATH'], provider].join(delimiter),
    AIRFLOW__PLENUM__RETRY_SECONDS: '1',
    AIRFLOW__API_AUTH__JWT_SECRET: 'made-up-'.repeat(8),
    AIRFLOW__CORE__EXECUTOR: 'LocalExecutor',
    AIRFLOW__CORE__PARALLELISM: '1',
    AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT: '200',
    AIRFLOW__DAG_PROCESSOR__DAG_FILE_PROCESSOR_TIMEOUT: '250',
    AIRFLOW__DAG_PROCESSOR__DAG_BUNDLE_CONFIG_LIST: JSON.stringify([bundle]),
    AIRFLOW__DAG_PROCESSOR__DAG_BUNDLE_STORAGE_PATH: join(home, 'bundles'),
  }
  const { status, out, errors } = await run(pythonOf(LINE), inTurn(MIGRATE), { cwd: home, env })
  expect(status, out + errors).toBe(0)
  const start = (...words: string[]) => {
    const child = startChild(pythonOf(LINE), ['-m', 'airflow', ...words], { cwd: home, env })
    onTestFinished(async () => void (await child.stop()))
    return child
  }
  const processor = start('dag-processor')
  const server = await startApiServer(LINE, home, { env })
  onTestFinished(() => server.stop())
  await vi.waitFor(
    async () => expect((await server.send('GET', 'dags/alerting')).ok, processor.said()).toBe(true),
    PATIENT,
  )

  await hub.seal()
  env['AIRFLOW__CORE__EXECUTION_API_SERVER_URL'] = `${server.address}/execution/`
  const scheduler = start('scheduler', '--skip-serve-logs')
  await server.request('POST', 'dags/alerting/dagRuns', { dag_run_id: 'sealed', logical_date: null })
  const got = () =>
    Object.fromEntries(
      readdirSync(join(home, 'got')).map((name) => [name, readFileSync(join(home, 'got', name), 'utf8')]),
    )
  await vi.waitFor(() => expect(got().dag, processor.said() + scheduler.said()).toBeTruthy(), PATIENT)
  await expect.poll(got, { timeout: 60_000 }).toEqual({ callback: 'pager right kept', dag: 'pager right kept' })
  expect(scheduler.said()).toContain('no copy of the alerts')
  expect(processor.process.exitCode).toBeNull()
})
