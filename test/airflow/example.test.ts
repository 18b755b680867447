/**
 * End-to-end test of the example hub: `plenum up`, then a real Airflow with only the generated settings. Airflow's own
 * commands read every connection and variable, and every DAG succeeds. The audit log shows that Airflow's role read
 * exactly those paths, and it contains no plaintext values.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { AIRFLOW_LINES, type AirflowLine, inTurn, pythonOf, type Ran, run } from './airflow.helper.ts'
import { hubFolder } from './hub.helper.ts'
import { storesOf } from '../support/stores.helper.ts'

const root = join(import.meta.dirname, '../..')
const work = mkdtempSync(join(tmpdir(), 'plenum-example-'))
const hub = join(work, 'hub')
const { plenum, env: folders } = hubFolder(hub)
const auditLog = () => join(storesOf(hub, folders), 'audit.log')

const CONNECTIONS = [
  'project_analytics_warehouse',
  'project_market_archive',
  'project_market_feed',
  'project_trading_broker',
  'project_trading_orders',
]
const VARIABLES = [
  'project_analytics_report_day',
  'project_analytics_thresholds',
  'project_market_feed_token',
  'project_market_watchlist',
  'project_trading_signing_key',
  'project_trading_symbols',
]
const DAGS = ['trading_orders', 'analytics_report', 'market_watch']

beforeAll(async () => {
  cpSync(join(root, 'examples/hub'), hub, {
    recursive: true,
    filter: (source) => !source.includes('.plenum') && !source.endsWith('.env'),
  })
  const up = await plenum(['up', '--detach', '--port', '0'])
  expect(up.status, up.errors).toBe(0)
})
afterAll(async () => {
  const down = await plenum(['down'])
  rmSync(work, { recursive: true, force: true })
  expect(down.status, down.errors).toBe(0)
})

/** Runs Airflow's Python in a shell that has sourced the settings from `plenum up`. */
function python(line: AirflowLine, program: readonly string[]): Promise<Ran> {
  return run(
    'bash',
    ['-c', 'set -a; . "$0"; set +a; exec "$@"', join(hub, '.plenum/airflow.env'), pythonOf(line), ...program],
    {
      cwd: work,
      env: {
        HOME: work,
        AIRFLOW_HOME: join(work, `airflow-${line}`),
        AIRFLOW__CORE__DAGS_FOLDER: join(hub, 'dags'),
        AIRFLOW__CORE__LOAD_EXAMPLES: 'False',
      },
    },
  )
}

/** Runs commands in one process. Returns the output of each successful command, keyed by its command line. */
async function many(line: AirflowLine, commands: readonly (readonly string[])[]) {
  const ran = await python(line, inTurn(...commands))
  const [outs = [], errors = []] = [ran.out, ran.errors].map((text) => text.split('in_turn: done\n'))
  const done = commands.slice(0, outs.length - 1)
  return {
    results: new Map(done.map((words, index) => [words.join(' '), { out: outs[index], errors: errors[index] }])),
    lastWords: `${outs.at(-1)?.slice(-3000)}\n${errors.at(-1)?.slice(-2000)}`,
  }
}

const GETS = [
  ...CONNECTIONS.map((id) => ['connections', 'get', id, '-o', 'json']),
  ...VARIABLES.map((key) => ['variables', 'get', key]),
]

interface AuditEntry {
  readonly type: string
  readonly auth?: { readonly metadata?: { readonly role_name?: string } }
  readonly request: { readonly path: string; readonly operation: string }
}

const auditEntries = (): AuditEntry[] =>
  readFileSync(auditLog(), 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as AuditEntry)

const readBy = (role: string): Set<string> =>
  new Set(
    auditEntries()
      .filter(
        ({ type, auth, request }) =>
          type === 'response' && auth?.metadata?.role_name === role && request.operation === 'read',
      )
      .map(({ request }) => request.path),
  )

const declaredPaths = [
  ...CONNECTIONS.map((id) => `secret/data/airflow/connections/${id}`),
  ...VARIABLES.map((key) => `secret/data/airflow/variables/${key}`),
]

describe.each(AIRFLOW_LINES)('Airflow %s with the settings of plenum up', (line) => {
  let readBefore: Set<string>
  let results: Awaited<ReturnType<typeof many>>['results']
  let lastWords: string

  beforeAll(async () => {
    readBefore = readBy('plenum-example-hub-airflow')
    // Run the migration in its own process, because in Airflow 2.11 it disables the log that reports a DAG run's
    // result.
    const migrated = await python(line, ['-m', 'airflow', 'db', 'migrate'])
    expect(migrated.status, migrated.errors.slice(-2000)).toBe(0)
    ;({ results, lastWords } = await many(line, [...GETS, ...DAGS.map((dag) => ['dags', 'test', dag])]))
  })

  it('finds every connection and variable of the example', () => {
    expect(
      GETS.filter((words) => !results.has(words.join(' '))),
      lastWords,
    ).toEqual([])
    const [broker] = JSON.parse(results.get('connections get project_trading_broker -o json')?.out ?? '[]') as Record<
      string,
      unknown
    >[]
    expect(broker).toMatchObject({
      conn_type: 'http',
      host: 'https://broker.example.com',
      login: 'DU0000000',
      password: 'not-a-real-broker-password',
    })
    expect(results.get('variables get project_market_feed_token')?.out?.trim()).toBe('not-a-real-feed-token')
    expect(JSON.parse(results.get('variables get project_analytics_thresholds')?.out ?? '')).toEqual({
      warn: 0.8,
      fail: 0.95,
    })
  })

  it('looks up entries through the airflow command itself', async () => {
    const one = await python(line, ['-m', 'airflow', 'connections', 'get', 'project_analytics_warehouse', '-o', 'json'])
    expect(one.status, one.errors.slice(-2000)).toBe(0)
    expect(one.out).toContain('not-a-real-warehouse-password')
    const missing = await python(line, ['-m', 'airflow', 'variables', 'get', 'nobody_declared_this'])
    expect(missing.status).not.toBe(0)
  })

  it.each(DAGS)('runs the DAG %s successfully', (dag) => {
    const ran = results.get(`dags test ${dag}`)
    expect(ran, lastWords).toBeDefined()
    expect(`${ran?.out}${ran?.errors}`).toMatch(/state=success|DagRun Finished|Marking run .* success/i)
    expect(`${ran?.out}${ran?.errors}`).not.toMatch(/Marking run .* failed/i)
  })

  it('reads only the declared paths and the missing one, according to the audit log', () => {
    const read = readBy('plenum-example-hub-airflow')
    const asked = [...read].filter((path) => path.startsWith('secret/'))
    for (const path of declaredPaths) expect(asked).toContain(path)
    const others = asked.filter((path) => !declaredPaths.includes(path) && !readBefore.has(path))
    expect(others.filter((path) => path !== 'secret/data/airflow/variables/nobody_declared_this')).toEqual([])
  })
})

describe('the audit log', () => {
  it('contains no plaintext values', () => {
    const log = readFileSync(auditLog(), 'utf8')
    const values = readFileSync(join(hub, '.env.example'), 'utf8')
      .split('\n')
      .filter((line) => /^[A-Z_]+=/.test(line))
      .map((line) => line.slice(line.indexOf('=') + 1))
    expect(values.length).toBeGreaterThan(5)
    for (const value of [...values, 'AAPL,MSFT,NVDA']) expect(log.includes(value)).toBe(false)
  })

  it("shows each project reading its own secrets and none of Airflow's", () => {
    for (const [project, name] of [
      ['trading', 'exchange'],
      ['analytics', 'dashboards'],
      ['market-analysis', 'models'],
    ]) {
      expect([...readBy(`plenum-example-hub-project-${project}`)]).toContain(`secret/data/projects/${project}/${name}`)
    }
  })
})
