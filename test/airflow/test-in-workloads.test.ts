/** `plenum test` where tasks run. Each workload is a real Airflow with an environment of its own. */
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { inSession } from '../../src/core/entries/find.ts'
import { localWorkload } from '../../src/core/workloads/local.ts'
import type { Component, Workload } from '../../src/core/workloads/workload.ts'
import { configureAirflow } from '../../src/features/lifecycle/airflow-config.ts'
import { testInAirflow } from '../../src/features/test/in-airflow.ts'
import { lookUpConnections } from '../../src/features/test/lookup.ts'
import { silent } from '../../src/api/index.ts'
import { freePort } from '../ports.helper.ts'
import { type RunningDatabase, startPostgres } from '../support/postgres.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { listen, outcomesOf, PASSWORD, RIGHT_ONE, WRONG, WRONG_ONE } from '../support/tested-hub.helper.ts'
import { type AirflowLine, environmentOf, pythonOf } from './airflow.helper.ts'

useTeamsTarget()

const host = '127.0.0.1'
const CELERY = { AIRFLOW__CORE__EXECUTOR: 'CeleryExecutor' }
let postgres: RunningDatabase

beforeAll(async () => {
  postgres = await startPostgres()
  await postgres.query('postgres', `CREATE USER etl PASSWORD '${PASSWORD}'`)
})
afterAll(() => postgres.stop())

const pg = (more: object = {}): object => ({
  conn_type: 'postgres',
  host,
  port: postgres.port,
  schema: 'postgres',
  login: 'etl',
  password: RIGHT_ONE,
  ...more,
})

async function deploy(line: AirflowLine, projects: object, teams?: string) {
  const airflow = { version: line, provider: line === '3.4' ? '4.8' : '4.7', backend: 'provider' }
  const hub = new TeamsHub().declare({ teams, airflow, projects: JSON.stringify(projects) })
  writeFileSync(join(hub.folder, '.env'), `RIGHT=${PASSWORD}\nWRONG=${WRONG}\n`)
  await hub.up()
  const orders: string[] = []
  const settings = async (project?: string): Promise<object> =>
    JSON.parse((await configureAirflow(hub.open(), { format: 'json', project, observer: silent })).text)
  const workload = (name: string, component: Component, env: object): Workload => ({
    name,
    component,
    project: undefined,
    async runPython(program, limits) {
      orders.push(atob(/^run\("probe.main", "(.*)"\)$/m.exec(program.reveal())[1]))
      const ran = await localWorkload(pythonOf(line), {
        PATH: process.env['PATH'],
        ...environmentOf(hub.folder),
        ...env,
      }).runPython(program, limits)
      for (const secret of [PASSWORD, WRONG]) expect(ran.stdout.reveal()).not.toContain(secret)
      return ran
    },
  })
  const test = async (workloads: Workload[]) => {
    const consent = { obtain: async ({ target }) => target.includes('which calls'), isWithheld: () => false }
    const options = { timeoutMs: 60_000, observer: silent, signal: new AbortController().signal }
    const found = await inSession(hub.open(), options, 'look', (session) => lookUpConnections(session, {}))
    const { outcomes, checks } = await testInAirflow({ ...hub.open(), consent }, workloads, found, options)
    return {
      results: Object.fromEntries([...outcomes].map(([{ entry }, one]) => [entry.id, { id: entry.id, ...one }])),
      checks,
    }
  }
  return { hub, orders, settings, workload, test }
}

it("tests with the identity of the team's worker, which learns nothing about other teams", async () => {
  const echoing = await listen(createServer((socket) => socket.end(`421 ${PASSWORD}\r\n`)))
  const api = await listen(
    createHttpServer(({ url = '', headers }, response) => {
      response
        .writeHead({ '/public': 200, '/absent': 404 }[url] ?? (headers['x-api-key'] === PASSWORD ? 200 : 401))
        .end()
    }),
  )
  onTestFinished(() => {
    echoing.close()
    api.close()
  })
  const http = (path: string, key: object = RIGHT_ONE): object => ({
    conn_type: 'http',
    host: `http://${host}:${api.port}${path}`,
    extra: { 'X-Api-Key': key },
  })
  const cases: Record<string, [string, object]> = {
    right: ['ok airflow', pg()],
    wrong: ['failed airflow login', pg({ password: WRONG_ONE })],
    own_identity: ['ok airflow', pg({ password: undefined })],
    declared: ['ok airflow', pg({ test: { call: 'airflow.providers.postgres.hooks.postgres:PostgresHook.get_conn' } })],
    echoed: ['failed airflow hook', pg({ conn_type: 'ftp', port: echoing.port })],
    no_hook: ['unverified reachability', pg({ conn_type: 'generic' })],
    closed: ['failed reachability tcp', pg({ conn_type: 'generic', port: await freePort() })],
    no_consent: ['unverified reachability', pg({ extra: { passfile: '/absent' } })],
    api: ['ok airflow', http('/me')],
    api_wrong: ['failed airflow login', http('/me', WRONG_ONE)],
    api_public: ['unverified airflow', http('/public')],
    api_absent: ['unverified airflow', http('/absent')],
  }
  const part = (index: number) => Object.fromEntries(Object.entries(cases).map(([id, one]) => [id, one[index]]))
  const projects = { etl: { connections: part(1) }, sales: { connections: { foreign: pg() } } }
  const { orders, settings, workload, test } = await deploy('2.11', projects, 'apart')

  const { results, checks } = await test([
    workload('worker', 'worker', { ...(await settings('etl')), PGPASSWORD: PASSWORD }),
  ])
  expect(outcomesOf(results)).toEqual(part(0))
  expect(checks).toMatchObject([{ state: 'not-checked', message: expect.stringContaining('foreign') }])
  expect(orders.join('')).not.toContain('foreign')
})

it('follows an Airflow 3 worker to the API server, and fails a working connection that is not from Vault', async () => {
  const connections = {
    served: pg({ extra: { sslmode: 'disable' } }),
    wrong: pg({ password: WRONG_ONE }),
    shadowed: pg(),
    declared: pg({ test: { call: 'airflow.providers.postgres.hooks.postgres:PostgresHook.get_conn' } }),
  }
  const { settings, workload, test } = await deploy('3.4', { etl: { connections } })
  const { results, checks } = await test([
    workload('direct', 'worker', await settings()),
    workload('client', 'worker', {
      AIRFLOW_CONN_SHADOWED: `postgres://etl:${PASSWORD}@${host}:${postgres.port}/postgres`,
    }),
    workload('server', 'api-server', await settings()),
  ])
  expect(checks).toEqual([])
  expect(results).toMatchObject({
    served: { status: 'ok', evidence: 'direct, client' },
    declared: { status: 'ok', evidence: 'direct, client' },
    wrong: { step: 'login', evidence: 'direct, client' },
    shadowed: { step: 'lookup', evidence: 'client', note: 'ok in direct' },
  })
})

it('does not accept a scheduler that runs no tasks, the values of another hub, or a rejected login', async () => {
  const { hub, orders, settings, workload, test } = await deploy('3.4', { etl: { connections: { db: pg() } } })
  const own = await settings()
  expect(await test([workload('scheduler', 'scheduler', { ...own, ...CELERY })])).toEqual({
    results: {},
    checks: [expect.objectContaining({ state: 'not-checked' })],
  })

  const other = await deploy('3.4', { etl: { connections: { db: pg({ schema: 'template1' }) } } })
  const { results } = await test([workload('scheduler', 'scheduler', await other.settings())])
  expect(results['db']).toMatchObject({ step: 'lookup', message: expect.stringContaining('schema') })

  const file = hub.file('airflow', 'backend_kwargs.json')
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), secret_id: WRONG }))
  orders.length = 0
  const rejected = await test([
    workload('one', 'worker', own),
    workload('two', 'worker', own),
    workload('server', 'api-server', own),
  ])
  expect([rejected.results['db'].step, orders.length]).toEqual(['lookup', 1])
})
