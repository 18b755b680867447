/**
 * Measures read latency, and the number of Vault requests that a DAG causes, with and without `plenum agent`. The DAG
 * runs under Airflow's scheduler, because only the scheduler gives each task its own process. Requests are counted in
 * Vault's audit log.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { Client } from 'undici'
import { newPlace, PLENUM, readAuditLog } from './place.mjs'
import { freePort } from './servers.mjs'

const AIRFLOW = [join(import.meta.dirname, '../.cache/airflow-3.4/bin/python'), '-m', 'airflow']

const hubText = (more) => `version: 1
hub: bench
airflow: { version: "3.4", provider: "4.8" }
environments: { dev: { vault: embedded${more} } }
projects:
  app:
    connections: { db: { conn_type: http, host: db, password: { generate: {} } } }
    variables: { region: north, timed: south }
`

const dagText = (tasks) => `import os
from airflow.sdk import DAG, BaseHook, Variable, task

def read(number):
    assert (BaseHook.get_connection("db").host, Variable.get("region")) == ("db", "north")
    open(f"{os.environ['DONE']}/{number}", "w").close()

with DAG("many", schedule=None, is_paused_upon_creation=False):
    for number in range(${tasks}):
        task(read, task_id=f"read_{number}")(number)
`

export async function agent({ quick, objects: tasks = quick ? 40 : 200, note, print }) {
  const place = newPlace()
  try {
    const port = await freePort()
    const settings = {}
    for (const [way, more] of Object.entries({ direct: '', agent: `, agent: { ports: { airflow: ${port} } }` })) {
      writeFileSync(join(place.cwd, 'plenum.yaml'), hubText(more))
      place.run([...PLENUM, 'up', '--detach', ...(way === 'direct' ? ['--port', '0'] : [])])
      settings[way] = JSON.parse(place.run([...PLENUM, 'airflow', 'config', 'json']))
    }
    const startAgent = async (store) => {
      const stop = place.start([...PLENUM, 'agent', '--store', store])
      await answers(`http://127.0.0.1:${port}/v1/sys/health`)
      return stop
    }
    const stop = await startAgent('reads')
    await timeReads(place, `http://127.0.0.1:${port}`, quick ? 2000 : 10_000, print)
    await stop()
    if (existsSync(AIRFLOW[0])) await countRequests(place, { settings, tasks, startAgent, print })
    else note('skipped: the tasks need the Airflow that `npm test -- airflow` installs')
  } finally {
    await place.close()
  }
}

async function timeReads({ cwd }, agentAddress, reads, print) {
  const { url, role_id, secret_id } = JSON.parse(
    readFileSync(join(cwd, '.plenum/credentials/dev/airflow/backend_kwargs.json')),
  )
  const login = await fetch(`${url}/v1/auth/approle/login`, {
    method: 'POST',
    body: JSON.stringify({ role_id, secret_id }),
  })
  const direct = (await login.json()).auth.client_token
  const ofAgent = readFileSync(join(cwd, '.plenum/credentials/dev/airflow/client_token'), 'utf8')
  print(`\n| ${reads} reads, one after the other | p50 ms | p99 ms |\n|---|---|---|`)
  for (const [name, address] of Object.entries({ 'embedded server': url, agent: agentAddress })) {
    const headers = { 'x-vault-token': name === 'agent' ? ofAgent : direct }
    const client = new Client(address)
    const times = []
    while (times.length < reads) {
      const began = performance.now()
      const { body } = await client.request({ method: 'GET', path: '/v1/secret/data/airflow/variables/timed', headers })
      if (!(await body.text()).includes('south')) throw new Error(`the ${name} returned a wrong response`)
      times.push(performance.now() - began)
    }
    await client.close()
    times.sort((a, b) => a - b)
    print(`| ${name} | ${times[reads / 2].toFixed(2)} | ${times[reads - reads / 100].toFixed(2)} |`)
  }
}

async function countRequests({ cwd, run, start }, { settings, tasks, startAgent, print }) {
  const port = await freePort()
  const common = {
    AIRFLOW_HOME: cwd,
    AIRFLOW__CORE__LOAD_EXAMPLES: 'False',
    AIRFLOW__CORE__PARALLELISM: '2',
    AIRFLOW__CORE__EXECUTION_API_SERVER_URL: `http://127.0.0.1:${port}/execution/`,
    AIRFLOW__API_AUTH__JWT_SECRET: 'for this run alone '.repeat(4),
  }
  mkdirSync(join(cwd, 'dags'))
  writeFileSync(join(cwd, 'dags/many.py'), dagText(tasks))
  run([...AIRFLOW, 'db', 'migrate'], common)
  run([...AIRFLOW, 'dags', 'reserialize'], common)
  start([...AIRFLOW, 'api-server', '--host', '127.0.0.1', '--port', String(port), '--workers', '1'], common)
  await answers(`http://127.0.0.1:${port}/api/v2/version`)
  print(
    `\n| Airflow 3.4, ${tasks} tasks with 2 lookups each | requests to Vault | logins among them | seconds |\n|---|---|---|---|`,
  )
  for (const [way, env] of Object.entries(settings)) {
    const done = join(cwd, way)
    mkdirSync(done)
    run([...AIRFLOW, 'dags', 'trigger', 'many'], common)
    const began = Date.now()
    if (way === 'agent') await startAgent('tasks')
    const stop = start([...AIRFLOW, 'scheduler', '--skip-serve-logs'], { ...common, ...env, DONE: done })
    await until('all tasks to finish', () => readdirSync(done).length === tasks, 180 + tasks * 10)
    const seconds = Math.round((Date.now() - began) / 1000)
    await stop()
    const paths = readAuditLog(cwd)
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line))
      .flatMap(({ type, time, request }) => (type === 'request' && Date.parse(time) >= began ? [request.path] : []))
    print(`| ${way} | ${paths.length} | ${paths.filter((path) => path.endsWith('/login')).length} | ${seconds} |`)
  }
}

function answers(url) {
  return until(
    url,
    () =>
      fetch(url).then(
        ({ ok }) => ok,
        () => false,
      ),
    180,
  )
}

async function until(what, isThere, seconds) {
  for (const end = Date.now() + seconds * 1000; !(await isThere()); await wait(200))
    if (Date.now() > end) throw new Error(`waited ${seconds} s for ${what}`)
}
