/** Airflow 3's API server answers a task's lookups that Vault does not have, so it too must get an answer or fail. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { environmentOf, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { startApiServer } from './api-server.helper.ts'
import { startChild } from './child.helper.ts'
import { STARTERS } from './database.helper.ts'
import { startSealableHub } from './sealable.helper.ts'

const RIGHT = { variable: 'right', row: 'row' }
const TASKS = Object.keys(RIGHT)
const PATIENT = { timeout: 180_000, interval: 250 }

it('fails only the tasks that need an API server that is cut off from Vault', { timeout: 900_000 }, async () => {
  const line = '3.4'
  const hub = await startSealableHub(line)
  onTestFinished(() => hub.close())
  await hub.api('secret/data/projects/shop/feed', undefined, 'DELETE')
  const database = await STARTERS.postgres()
  onTestFinished(() => database?.stop())
  const home = join(hub.folder, 'airflow')
  await database?.makeHome(home, 'outage')
  cpSync(join(import.meta.dirname, 'guarded_dag.py'), join(home, 'dags/guarded.py'))
  const { _AIRFLOW_PROCESS_CONTEXT: _, ...base } = environmentOf(home)
  const shared: Record<string, string> = {
    PATH: [dirname(pythonOf(line)), process.env['PATH']].join(delimiter),
    AIRFLOW__CORE__EXECUTOR: 'LocalExecutor',
    AIRFLOW__CORE__PARALLELISM: '2',
    AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT: '200',
  }
  const env = { ...base, ...hub.settings, ...shared }
  const setUp = inTurn(MIGRATE, ['variables', 'set', 'only_in_database', 'row'], ['dags', 'reserialize'])
  const { status, out, errors } = await run(pythonOf(line), setUp, { cwd: home, env: base })
  expect(status, out + errors).toBe(0)
  // The API server has its own copy of the kwargs, as on another machine.
  const [kwargs, copy] = [join(hub.roleFolder, 'backend_kwargs.json'), join(home, 'kwargs.json')]
  cpSync(kwargs, copy)
  const server = await startApiServer(line, home, {
    env: { ...env, AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: `cat ${copy}` },
  })
  onTestFinished(() => server.stop())
  const startScheduler = (own) =>
    startChild(pythonOf(line), ['-m', 'airflow', 'scheduler', '--skip-serve-logs'], {
      cwd: home,
      env: { ...own, AIRFLOW__CORE__EXECUTION_API_SERVER_URL: `${server.address}/execution/` },
    })
  let scheduler = startScheduler(env)
  onTestFinished(async () => void (await scheduler.stop()))

  const read = (path: string) => (existsSync(join(home, path)) ? readFileSync(join(home, path), 'utf8') : '')
  const logOf = (id: string, task: string) => read(`logs/dag_id=guarded/run_id=${id}/task_id=${task}/attempt=1.log`)
  const outcomes = async (id: string) => {
    await server.request('POST', 'dags/guarded/dagRuns', { dag_run_id: id, logical_date: null })
    const got = () => Object.fromEntries(TASKS.map((task) => [task, read(`got/${id}/${task}`)]))
    await vi.waitFor(() => expect(Object.values(got()), scheduler.said()).not.toContain(''), PATIENT)
    return got()
  }

  expect(await outcomes('up')).toEqual(RIGHT)
  await expect.poll(() => logOf('up', 'variable'), PATIENT).toContain('FEED_TOKEN is not set')
  const working = JSON.parse(read('kwargs.json'))
  writeFileSync(copy, JSON.stringify({ ...working, secret_id: 'unknown' }))
  expect(await outcomes('server_cut_off')).toEqual({ ...RIGHT, row: 'failed' })

  // As with the Edge executor, these workers have no backend. They wait for the API server as long as Airflow's default.
  await scheduler.stop()
  const { data: signing } = (await hub.api('secret/data/projects/shop/signing')).data
  scheduler = startScheduler({ ...base, ...shared, AIRFLOW__API_AUTH__JWT_SECRET: signing.value })
  writeFileSync(copy, JSON.stringify(working))
  expect(await outcomes('edge')).toEqual(RIGHT)
  hub.signal('SIGSTOP')
  onTestFinished(() => void hub.signal('SIGCONT'))
  expect(await outcomes('edge_hanging')).toEqual({ variable: 'failed', row: 'failed' })
})
