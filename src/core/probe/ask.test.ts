/** Tests how the workloads' answers become checks. `test/airflow/probe.test.ts` tests the program itself. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it, vi } from 'vitest'
import { fingerprintKey, sensitive } from '../../base/sensitive/index.ts'
import { accessOf, readersOf } from '../../hub/index.ts'
import { silent } from '../runtime/observer.ts'
import { type OpenHub, openHub } from '../runtime/open-hub.ts'
import type { LookupOutcome } from '../verify/findings.ts'
import { lookupsOf } from '../verify/lookup.ts'
import type { Component, Workload } from '../workloads/workload.ts'
import { adviceChecks } from './advice.ts'
import { askAirflow } from './ask.ts'
import { ANSWER_MARK } from './answer.ts'
import { askInTurn } from './in-turn.ts'
import { requireServed } from './served.ts'

const ADDRESS = 'https://vault.example.com'
const work = mkdtempSync(join(tmpdir(), 'plenum-ask-'))
afterAll(() => rmSync(work, { recursive: true }))

function hubWith(more: string): OpenHub {
  writeFileSync(
    join(work, 'plenum.yaml'),
    `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8", backend: provider }
environments: { prod: { vault: { address: "${ADDRESS}" } } }
projects:
  cranes: { connections: { a: { conn_type: http } } }
  gates: { connections: { b: { conn_type: http } } }
${more}`,
  )
  return openHub({ hub: work, environment: 'prod', processEnv: { HOME: work } }, silent)
}

const together = hubWith('')
const RESOLVED: LookupOutcome = { kind: 'resolved', digests: { host: 'now' }, warning: undefined }
const UNTRIED: LookupOutcome = { kind: 'untried' }
const BACKEND = { name: 'VaultBackend', isVault: true, isForWorkers: false, differing: [], variables: [] }
const NO_BACKEND = { backend: { ...BACKEND, name: undefined, isVault: false } }
const TO_SERVER = { source: 'none', asksApiServer: true }
const REJECTED = { source: 'none', failure: { cause: 'login', error: 'InvalidRequest' } }

interface Script {
  readonly result?: object
  readonly airflow?: object
  readonly address?: string
  readonly folder?: string
  readonly edit?: (records: object[]) => object[]
}

function workload(component: Component, script: Script = {}): Workload {
  const { result, airflow, address = ADDRESS, folder = 'airflow/connections', edit = (all) => all } = script
  const records = edit([
    ...['a', 'b'].map((id) => ({
      kind: 'lookup',
      subject: `connection:${id}`,
      source: 'vault',
      digests: { host: 'now' },
      read: { address, path: `secret/data/${folder}/${id}` },
      asksApiServer: false,
      ...result,
    })),
    {
      kind: 'airflow',
      airflow: '3.3.2+astro.1',
      provider: '4.8.4',
      folder,
      changedFiles: [],
      lostOptions: [],
      backend: BACKEND,
      ...airflow,
    },
    { kind: 'done' },
  ])
  const stdout = sensitive(
    records.map((one) => `noise\n${ANSWER_MARK}{\n${ANSWER_MARK}${JSON.stringify(one)}\r\n`).join(''),
  )
  return {
    name: component,
    component,
    project: undefined,
    runPython: () => Promise.resolve({ stdout, failure: undefined }),
  }
}

async function ask(
  workloads: Workload[],
  outcome: LookupOutcome = RESOLVED,
  hub = together,
  more = {},
): Promise<string> {
  const lookups = readersOf(accessOf(hub.hub, hub.target)).flatMap((role) =>
    lookupsOf(hub.hub, role).map((one) => ({ ...one, outcome, ...more })),
  )
  const options = { key: fingerprintKey(), lookups, observer: silent, signal: new AbortController().signal }
  const { checks } = await askAirflow(hub, { workloads, obstacles: [] }, options)
  return checks.map(({ code, state }) => (code === 'airflow-lookup' ? state : `${code} ${state}`)).join(', ')
}

const broken = (cause: string): Script => ({ edit: () => [{ kind: 'broken', failure: { cause, error: 'Error' } }] })

it.each<[string, string, Script, LookupOutcome?]>([
  ['the current values', 'ok', {}],
  ['other values', 'problem', { result: { digests: { host: 'old' } } }],
  ['the same values from the environment', 'problem', { result: { source: 'environment' } }],
  ["the same values from another environment's folder", 'problem', { folder: 'staging/airflow/connections' }],
  ['values that this Vault does not have', 'problem', {}, { kind: 'missing', deleted: true }],
  ['no digests here, and the declared address', 'ok', {}, UNTRIED],
  ['no digests here, and another address', 'not-checked', { address: 'https://other.example.com' }, UNTRIED],
  ['a lost line', 'not-checked', { edit: (all) => all.slice(1) }],
  ['no last line', 'not-checked', { edit: (all) => all.slice(0, -1) }],
  ['no provider', 'problem', broken('no-provider')],
  ['no Airflow', 'not-checked', broken('no-airflow')],
  ['kwargs that are newer than the process', 'not-checked', { airflow: { changedFiles: ['/kwargs.json'] } }],
  ['old rows', 'ok, airflow-fallback warning', { result: { fallback: 'database' } }],
  ['a hidden row', 'ok, airflow-fallback warning', { airflow: { hiddenRows: ['connection:undeclared'] } }],
  ['the writing login', 'ok, airflow-writer problem', { airflow: { writer: { state: 'exposed' } } }],
  ['a lost option', 'ok, airflow-option problem', { airflow: { lostOptions: ['AIRFLOW__CORE__FERNET_KEY_SECRET'] } }],
  ['Airflow 3.0.4', 'ok, airflow-masking warning, airflow-version warning', { airflow: { airflow: '3.0.4' } }],
  ['Airflow 3.0.6', 'ok, airflow-version warning', { airflow: { airflow: '3.0.6' } }],
])('%s: %s', async (_, expected, script, outcome) => {
  expect(await ask([workload('scheduler', script)], outcome)).toBe(expected)
})

it('accepts equal rows where Airflow writes, and fails if a save would not reach Vault', async () => {
  const writing = { ...together, target: { ...together.target, airflowWrites: true } }
  const server = (writer: object, more = {}) =>
    workload('api-server', { result: { fallback: 'database' }, airflow: { writer, ...more } })
  const check = (one: Workload, external = true) => ask([one], RESOLVED, writing, { external })
  expect(await check(server({ state: 'on' }))).toBe('ok')
  expect(await check(server({ state: 'on' }), false)).toBe('ok, airflow-fallback warning')
  expect(await check(server({ state: 'on' }, { hiddenRows: ['connection:a'] }))).toBe('ok, airflow-fallback warning')
  for (const [pages, state] of Object.entries({ vault: 'ok', version: 'ok', login: 'problem', internals: 'warning' }))
    expect(await check(server({ state: 'on', pages }))).toBe(`ok, airflow-pages ${state}`)
  for (const writer of [{ state: 'off' }, { state: 'no-login' }, { state: 'failed', failure: REJECTED.failure }])
    expect(await check(server(writer)), writer.state).toBe('ok, airflow-writer problem')
  expect(await ask([workload('api-server', { airflow: { writer: { state: 'off' } } })])).toBe('ok')
})

it("completes a worker's answer with the API server's", async () => {
  const worker = workload('worker', { result: TO_SERVER, airflow: NO_BACKEND })
  const rejected = workload('worker', { result: { ...TO_SERVER, ...REJECTED } })
  const bareServer = workload('api-server', { result: { source: 'database' }, airflow: NO_BACKEND })
  const ownBackend = workload('worker', { airflow: { backend: { ...BACKEND, isForWorkers: true } } })
  expect(await ask([worker])).toBe('not-checked')
  expect(await ask([worker, workload('api-server')])).toBe('ok')
  expect(await ask([worker, bareServer])).toBe('problem')
  expect(await ask([rejected])).toBe('problem')
  expect(await ask([rejected, workload('api-server')])).toBe('ok, problem')
  const cutOff = workload('worker', {
    result: { ...TO_SERVER, failure: { cause: 'refused', error: 'ConnectionError' } },
  })
  expect(await ask([cutOff, workload('api-server')])).toBe('ok, warning')
  expect(await ask([ownBackend, bareServer])).toBe('ok')
})

it("infers a worker's team from its paths, and reports a team without a workload", async () => {
  const apart = hubWith('teams: apart')
  const [cranes, gates] = ['cranes', 'gates'].map((team) =>
    workload('worker', { folder: `airflow/connections/${team}` }),
  ) as [Workload, Workload]
  expect(await ask([cranes], RESOLVED, apart)).toBe('ok, not-checked')
  expect(await ask([cranes, gates], RESOLVED, apart)).toBe('ok')
  expect(await ask([cranes, { ...cranes, project: 'gates' }], RESOLVED, apart)).toBe('ok, problem')
})

it.each([
  [3, RESOLVED, {}],
  [1, UNTRIED, {}],
  [1, RESOLVED, { isSimulated: true }],
])('stops after %i rejected logins', async (count, outcome, more) => {
  const rejected = workload('worker', { result: REJECTED, edit: (all) => [{ kind: 'failed-login' }, ...all] })
  const runs = vi.spyOn(rejected, 'runPython')
  expect(
    await ask(
      Array.from({ length: 8 }, () => rejected),
      outcome,
      together,
      more,
    ),
  ).toMatch(/^problem(?:, not-checked)+$/)
  expect(runs).toHaveBeenCalledTimes(count)
})

it.each([
  ['the same team', ['a', 'a', 'b'], ['a', 'b']],
  ['an unknown team', ['a', undefined], ['a']],
  ['a third team', ['a', 'b', 'c'], ['a', 'b']],
])('skips %s after a rejected login', async (_, teams, expected) => {
  const asked = await askInTurn<(string | undefined)[]>(
    teams.map((project) => ({ ...workload('worker'), project })),
    {
      step: 'ask',
      observer: silent,
      async ask({ project }, rejected) {
        rejected.add(project)
        return [project]
      },
      skip: () => [],
    },
  )
  expect(asked.flat()).toEqual(expected)
})

it("knows the teams' workers and the central role while the teams are moving", async () => {
  const moving = hubWith('teams: moving')
  const workers = ['cranes', 'gates'].map((team) => workload('worker', { folder: `airflow/connections/${team}` }))
  const { answers } = await askAirflow(
    moving,
    { workloads: [...workers, workload('api-server')], obstacles: [] },
    { key: fingerprintKey(), lookups: [], observer: silent, signal: new AbortController().signal },
  )
  expect(answers.map(({ role }) => role)).toEqual(
    ['airflow', 'team-cranes', 'team-gates'].map((role) => `plenum-quay-${role}`),
  )
})

it.each<[string, string[], Script, LookupOutcome?]>([
  ['served', ['a', 'b'], {}],
  ["Airflow's role cannot read a", ['a'], {}, UNTRIED],
  ['differs from the current entry', ['a'], { result: { digests: { host: 'old' } } }],
  ['ended without a complete answer', ['a'], { edit: (all) => all.slice(0, -1) }],
  ['Vault is not configured in scheduler', ['a'], { result: { source: 'database' }, airflow: NO_BACKEND }],
  ['Vault is not configured in scheduler', [], { airflow: NO_BACKEND }],
  ['no part of Airflow reads connection:a', ['a'], { result: { delivery: 'skipped', source: 'none' } }],
  ['no part of Airflow reads connection:other', ['a', 'other'], {}],
])('decides whether old copies may go: %s', async (expected, ids, script, outcome = RESOLVED) => {
  const verdict = await requireServed(together, {
    entries: ids.map((id) => ({ kind: 'connection', id })),
    key: fingerprintKey(),
    lookups: readersOf(accessOf(together.hub, together.target)).flatMap((role) =>
      lookupsOf(together.hub, role).map((one) => ({ ...one, outcome })),
    ),
    findWorkloads: async () => ({ workloads: [workload('scheduler', script)], obstacles: [] }),
    refuse: (why) => new Error(why),
    observer: silent,
    signal: new AbortController().signal,
  }).then(() => 'served', String)
  expect(verdict).toContain(expected)
})

it('names the workloads and the cause of a result', async () => {
  const lookups = readersOf(accessOf(together.hub, together.target))
    .flatMap((role) => lookupsOf(together.hub, role))
    .map((one) => ({ ...one, outcome: { kind: 'missing', deleted: false } as const }))
  const workloads = [
    { ...workload('worker', { result: { source: 'none' } }), name: 'a, b' },
    workload('scheduler', { edit: () => [] }),
  ]
  const options = { key: fingerprintKey(), lookups, observer: silent, signal: new AbortController().signal }
  expect((await askAirflow(together, { workloads, obstacles: [] }, options)).checks).toMatchObject([
    { state: 'problem', evidence: 'a, b', workloads: ['a, b'], cause: 'no-entry' },
    { state: 'not-checked', evidence: null, workloads: ['scheduler'] },
  ])
})

it('warns of a variable under env_vars only if it differs from the connection of its name', () => {
  const hub = hubWith('  own: { secrets: { s: { external: true } }, env_vars: { AIRFLOW_CONN_A: { secret: s } } }')
  const adviceWith = (host: string) => {
    const result = { source: 'vault', fallback: 'environment', digests: { host: 'now' }, inEnvironment: { host } }
    const lookups = [{ kind: 'connection', id: 'a' }]
    const answer = { workload: 'scheduler', airflow: '3.3.2', backend: BACKEND, lostOptions: [], lookups }
    return adviceChecks(hub, [{ ...answer, results: new Map([['connection:a', result]]) }])
  }
  expect(adviceWith('now')).toEqual([])
  expect(adviceWith('old')).toMatchObject([{ code: 'airflow-fallback', hint: expect.stringContaining('plenum set') }])
})
