/** `status`, the monitor and the published status agree, because they select from one list of checks. */
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { inSession, type Session } from '../../../src/core/entries/find.ts'
import { runChecks } from '../../../src/core/health/checks.ts'
import { saveLastProbe } from '../../../src/core/health/last-probe.ts'
import { readPublished } from '../../../src/core/health/published.ts'
import { withLease } from '../../../src/core/lease/lease.ts'
import { recordRevoked } from '../../../src/core/replaced/index.ts'
import { Monitor } from '../../../src/features/monitor/monitor.ts'
import { setUpMonitor } from '../../../src/features/monitor/setup.ts'
import { readStatus } from '../../../src/features/monitor/status.ts'
import { type CheckResult, passes } from '../../../src/hub/formats/check-result.ts'
import { MAX_PROBE_AGE_MS } from '../../../src/hub/formats/status-format.ts'
import { silent } from '../../../src/api/index.ts'
import { freePort } from '../../ports.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const how = { observer: silent, signal: new AbortController().signal }
const BROKER = { conn_type: 'http', host: 'broker', password: 'canary-first' }
const ENTRY = { kind: 'connection', id: 'broker' } as const
let hub: TeamsHub

beforeAll(async () => {
  hub = await new TeamsHub().declare({ teams: 'together', projects: 'trading: { variables: { day: monday } }' }).up()
  await hub.write('connections/broker', BROKER)
  await hub.edit('variables', 'connections: { broker: { external: true } }, variables').apply()
  await setUpMonitor(hub.open(), how)
})

const at = (name: string): string => join(hub.folder, name)
const vector = (name: string): URL => new URL(`../../vectors/${name}`, import.meta.url)
const inVault = <T>(work: (session: Session) => Promise<T>) => inSession(hub.open(), how, 'change', work)

/** Returns the results that need attention, as `code state`. */
async function status(open = hub.open()): Promise<string[]> {
  const report = await readStatus(open, how)
  expect(JSON.stringify(report)).not.toContain('canary-')
  expect(report.sections.every(({ state }) => state !== 'problem')).toBe(passes(report.checks))
  return report.checks.flatMap(({ code, state, omitted }) =>
    state === 'ok' || omitted || code === 'backup' ? [] : `${code} ${state}`,
  )
}

async function alerts(): Promise<string[]> {
  const options = { ...how, interval: 1, fullEvery: 1, window: 2, skip: ['audit', 'backup', 'review'] as const }
  return (await new Monitor(hub.open(), options).once()).map(({ name }) => name)
}

function probe(state: CheckResult['state']): Promise<void> {
  const result = {
    code: 'airflow-lookup',
    state,
    subject: null,
    evidence: 'container worker',
    workloads: ['container worker'],
    message: state,
    hint: null,
  }
  return inVault((session) => saveLastProbe(session, [result], { startedAt: Date.now() }))
}

const published = async () => (await inVault(readPublished)).sections.find(({ name }) => name === 'airflow')?.state
const UNASKED = 'airflow-lookup not-checked'

it("shares a pipeline's probe, and alerts only if it failed", async () => {
  expect([await status(), await alerts()]).toEqual([[UNASKED], []])
  copyFileSync(vector('probes-1.json'), at('.plenum/probes.dev.json'))
  expect(await status()).toEqual(['airflow-lookup problem'])
  const inPipeline = async (state: CheckResult['state']) => {
    await hub.withToken(await hub.tokenOf('ci'), () => probe(state))
    rmSync(at('.plenum/probes.dev.json'))
    await hub.apply()
    return [await status(), await alerts(), await published()]
  }
  expect(await inPipeline('problem')).toEqual([['airflow-lookup problem'], ['PlenumAirflowFailing'], 'problem'])
  expect(await inPipeline('ok')).toEqual([[], [], 'ok'])
  expect(passes((await readStatus(hub.open(), how)).checks, true)).toBe(true)
  expect(await inPipeline('not-checked')).toEqual([[UNASKED], [], 'not-checked'])
})

it('stops trusting a probe after a change, or with age', async () => {
  const secretIds = `auth/approle/role/plenum-${hub.name}-airflow/secret-id`
  const body = { secret_id: field(await hub.target.request('POST', secretIds, { body: {} }), 'data', 'secret_id') }
  onTestFinished(() => void vi.useRealTimers())
  for (const change of [
    () => hub.write('connections/broker', BROKER),
    () => hub.declare({ airflow: { version: '3.2', provider: '4.8', backend: 'provider' } }),
    () => hub.target.request('POST', `${secretIds}/destroy`, { body }),
    () => vi.setSystemTime(Date.now() + MAX_PROBE_AGE_MS + 1000),
  ]) {
    await probe('ok')
    expect(await status()).toEqual([])
    await change()
    expect(await status(), String(change)).toEqual([UNASKED])
  }
})

it('reports a connection that Airflow cannot parse, and a revoked value that is served again', async () => {
  await hub.write('connections/broker', { ...BROKER, port: 'canary-port' })
  expect([await status(), await alerts()]).toEqual([['values problem', UNASKED], ['PlenumVerifyFailing']])
  const revoked = { ...ENTRY, project: 'trading', path: 'airflow/connections/broker', version: 1 }
  await inVault((session) => recordRevoked(session, [revoked]))
  await hub.write('connections/broker', BROKER)
  expect(await status()).toEqual(['revoked-values problem', UNASKED])
  const passesFor = async (entry: { kind: 'connection' | 'variable'; id: string }) =>
    passes(await inVault((session) => runChecks(session, { checks: ['revoked-values'], entry, readsValues: true })))
  expect([await passesFor(ENTRY), await passesFor({ kind: 'variable', id: 'day' })]).toEqual([false, true])
  await hub.write('connections/broker', { ...BROKER, password: 'canary-second' })
  expect(await status()).toEqual([UNASKED])
})

it('reports an unfinished copy, rename or move, unless a command is running', async () => {
  const mark = (custom_metadata: object) =>
    hub.target.request('POST', `${hub.name}/metadata/airflow/connections/broker`, { body: { custom_metadata } })
  await hub.write('connections/dealer', { conn_type: 'http' })
  const stateIn = async (session: Session) =>
    (await runChecks(session, { checks: ['unfinished'], entry: ENTRY })).find(({ omitted }) => !omitted)?.state
  for (const marks of [
    { 'plenum-history-open': 'restore 0 99' },
    { 'managed-by': 'plenum', hub: hub.name, 'plenum-renaming-to': 'dealer' },
    { 'plenum-copy-of': 'airflow/connections/dealer' },
  ]) {
    await mark(marks)
    expect(await status()).toContain('entry-unfinished problem')
    expect(await inVault(stateIn)).toBe('problem')
  }
  expect(await alerts()).toContain('PlenumVerifyFailing')
  expect(await inVault((session) => withLease(session, {}, () => stateIn(session)))).toBe('not-checked')
  await mark({ note: 'finished' })
  expect(await inVault(stateIn)).toBe('ok')
})

it('warns about undefined ids in DAGs, and about an Airflow that does not mask secrets', async () => {
  vi.stubEnv('XDG_CACHE_HOME', `${hub.folder}-cache`)
  const use = (id: string) =>
    writeFileSync(at('dags/a.py'), `from airflow.sdk import Variable\nVariable.get("${id}")\n`)
  mkdirSync(at('dags'))
  use('dax')
  expect(await status()).toEqual(['dag-ids warning', UNASKED])
  use('day')
  hub.declare({ airflow: { version: '3.0.4', provider: '4.8', backend: 'provider' } })
  expect(await status()).toEqual([UNASKED, 'masking warning'])
})

it("tries Airflow's address with consent and without credentials, and alerts once it has answered", async () => {
  const port = await freePort()
  await hub.declare({ vault: { airflow_address: `http://127.0.0.1:${port}` } }).up()
  expect(await status()).toContain('airflow-address not-checked')
  expect(await alerts()).toEqual([])
  await probe('ok')
  expect(await status()).not.toContain('airflow-address not-checked')
  await probe('not-checked')

  const seen: IncomingHttpHeaders[] = []
  const { text } = await hub.target.request('GET', 'sys/seal-status')
  const balancer = createServer(({ headers }, response) => {
    seen.push(headers)
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' }).end(text)
  }).listen(port, '127.0.0.1')
  onTestFinished(() => void balancer.close())
  const consent = { obtain: async ({ target }) => !target.endsWith(`:${port}`), isWithheld: () => false }
  expect(await status({ ...hub.open(), consent })).toContain('airflow-address not-checked')
  expect(seen).toEqual([])
  expect(await alerts()).toEqual([])
  expect(seen.map((headers) => headers['x-vault-token'] ?? headers.authorization)).toEqual([undefined])
  expect(readFileSync(at('.plenum/answered.dev.json'), 'utf8')).toBe(
    readFileSync(vector('answered-1.json'), 'utf8').replace('8201', String(port)),
  )

  await probe('ok')
  balancer.close()
  expect(await alerts()).toEqual(['PlenumAirflowFailing'])
  expect(await status()).toContain('airflow-address not-checked')
})
