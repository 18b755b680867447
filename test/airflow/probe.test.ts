/** Runs the probe in a real Airflow, against a stand-in for Vault that records requests and can fail on demand. */
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { waitProgram } from '../../src/core/credentials/wait-program.ts'
import { AGENT_TOKEN, BACKEND } from '../../src/airflow/settings.ts'
import { fingerprint, fingerprintKey, sensitive } from '../../src/base/sensitive/index.ts'
import { PROBE } from '../../src/core/audit-log/index.ts'
import type { Answered, ProbedId } from '../../src/core/probe/answer.ts'
import { type ProbeOrder, runProbe } from '../../src/core/probe/run.ts'
import { localWorkload } from '../../src/core/workloads/local.ts'
import type { Component, Workload } from '../../src/core/workloads/workload.ts'
import { AIRFLOW_LINES, type AirflowLine, pythonOf } from './airflow.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-probe-'))
const key = fingerprintKey()
const CANARY = 'canary-7f3a'
const FERNET_KEY = Buffer.alloc(32, 1).toString('base64')
const STORED: Readonly<Record<string, object>> = {
  'connections/orders': { conn_type: 'postgres', password: CANARY },
  'connections/odd': { conn_type: 'postgres', [CANARY]: CANARY },
  'variables/empty': { value: '' },
  'config/fernet': { value: FERNET_KEY },
}
const connections = (...ids: string[]): ProbedId[] => ids.map((id) => ({ kind: 'connection', id }))

let requests: string[]
let loginStatus: number
let home: string
let url: string
const vault = createServer(({ url: target = '' }, response) => {
  requests.push(target)
  const data = STORED[/data\/([^?]*)/.exec(target)?.[1] ?? '']
  const readStatus = data === undefined && !target.includes('lookup-self') ? 404 : 200
  response.statusCode = target.includes('login') ? loginStatus : target.includes('denied') ? 403 : readStatus
  response.end(JSON.stringify({ auth: { client_token: CANARY }, data: { data } }))
})

beforeAll(async () => {
  await new Promise<void>((resolve) => vault.listen(0, '127.0.0.1', resolve))
  url = `http://127.0.0.1:${(vault.address() as AddressInfo).port}`
})
beforeEach(() => {
  requests = []
  loginStatus = 200
  home = mkdtempSync(join(work, 'home-'))
})
afterAll(() => {
  vault.close()
  rmSync(work, { recursive: true, force: true })
})

const kwargs = (more: object = {}): string =>
  JSON.stringify({ url, auth_type: 'approle', role_id: 'r', secret_id: CANARY, ...more })
const withVault = (more?: object) => ({
  AIRFLOW__SECRETS__BACKEND: BACKEND,
  AIRFLOW__SECRETS__BACKEND_KWARGS: kwargs(more),
})
const withCommand = (command: string) => ({
  AIRFLOW__SECRETS__BACKEND: BACKEND,
  AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: command,
})
const inHome = (env: object) => ({ PATH: process.env['PATH'], HOME: home, TMPDIR: home, AIRFLOW_HOME: home, ...env })

type Options = Partial<ProbeOrder> & { component?: Component; timeoutMs?: number }

/** Also checks that the probe ends by itself, writes no file and prints no secret. */
async function probe(line: AirflowLine, env: object, { component = 'all', timeoutMs, ...order }: Options = {}) {
  const local = localWorkload(pythonOf(line), inHome(env))
  const runPython: Workload['runPython'] = async (program, limits) => {
    const before = readdirSync(home)
    const ran = await local.runPython(program, limits)
    expect(ran.failure).toBeUndefined()
    expect(ran.stdout.reveal()).not.toContain(CANARY)
    expect(readdirSync(home)).toEqual(before)
    return ran
  }
  const { signal } = new AbortController()
  const answer = await runProbe(
    { ...local, component, runPython },
    { key, lookups: connections('orders'), ...order },
    { timeoutMs, signal },
  )
  return { ...answer, results: Object.fromEntries((answer as Partial<Answered>).results ?? []) }
}

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  it('reports the source of each entry', async () => {
    const rows =
      "create table connection (conn_id); create table variable (key); insert into connection values ('orders'), ('row')"
    const script = 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])'
    execFileSync(pythonOf(line), ['-c', script, join(home, 'airflow.db'), rows])
    const env = {
      ...withVault(),
      AIRFLOW_CONN_DENIED: `http://a:${CANARY}@b`,
      AIRFLOW__CORE__FERNET_KEY_SECRET: 'fernet',
    }
    const lookups: ProbedId[] = [
      ...connections('orders', 'row', 'denied', 'odd', '")\\é'),
      { kind: 'variable', id: 'empty' },
      { kind: 'option', id: 'core.fernet_key' },
    ]
    const { results } = await probe(line, env, { lookups })
    expect(results).toMatchObject({
      'connection:orders': {
        source: 'vault',
        fallback: 'database',
        digests: { password: fingerprint(sensitive(CANARY), key) },
        read: { address: url, path: 'secret/data/connections/orders' },
      },
      'connection:row': { source: 'database' },
      'connection:denied': { source: 'environment', failure: { cause: 'denied' } },
      'connection:odd': { source: 'none', failure: { cause: 'error' } },
      'connection:")\\é': { source: 'none' },
      'variable:empty': { source: 'vault' },
      'option:core.fernet_key': { source: 'vault', digests: { value: fingerprint(sensitive(FERNET_KEY), key) } },
    })
    expect(results['variable:empty']?.digests).toEqual({})
    expect(requests.filter((one) => one.includes('lookup-self')).length).toBeLessThan(2)
    expect(requests.filter((one) => one.includes('/data/') && !one.includes(PROBE))).toEqual([])
  })

  it('fails only one login', async () => {
    loginStatus = 400
    const env = { ...withVault(), AIRFLOW__CORE__FERNET_KEY_SECRET: 'fernet' }
    expect(await probe(line, env, { lookups: connections('a', 'b') })).toMatchObject({
      hasFailedLogin: true,
      lostOptions: ['AIRFLOW__CORE__FERNET_KEY_SECRET'],
      results: { 'connection:b': { failure: { cause: 'login' } } },
    })
    expect(requests).toHaveLength(1)
  })

  it('reports a kwargs command that fails', async () => {
    expect(await probe(line, withCommand('false'))).toMatchObject({
      kind: 'broken',
      failure: { cause: 'kwargs-command' },
    })
  })
})

it("uses a worker's own backend and its team's lookups, and sends an agent no parameters", async () => {
  const env = {
    ...withVault({ connections_path: 'shared' }),
    AIRFLOW__WORKERS__SECRETS_BACKEND: BACKEND,
    AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS: kwargs({
      auth_type: 'token',
      token: AGENT_TOKEN,
      connections_path: 'connections',
    }),
  }
  const lookupsByFolder = new Map([['connections', connections('orders', 'absent')]])
  expect((await probe('3.4', env, { component: 'worker', lookups: [], lookupsByFolder })).results).toMatchObject({
    'connection:orders': { source: 'vault', asksApiServer: false },
    'connection:absent': { source: 'none', asksApiServer: true },
  })
  expect(requests.join()).not.toMatch(/\?|shared/)
})

it.each([
  ['sealed', () => ({}), 1],
  ['tls', () => ({ url: url.replace('http', 'https') }), 0],
  ['file', () => ({ url: url.replace('http', 'https'), verify: join(home, 'absent.pem') }), 0],
])('stops at the first failure with the cause "%s"', async (cause, more, count) => {
  loginStatus = 503
  expect(await probe('2.11', withVault(more()), { lookups: connections('a', 'b') })).toMatchObject({
    hasFailedLogin: false,
    results: { 'connection:b': { failure: { cause } } },
  })
  expect(requests).toHaveLength(count)
})

it('names the cause instead of waiting for Vault with Airflow', async () => {
  loginStatus = 503
  writeFileSync(join(home, 'wait.py'), waitProgram('dev'))
  writeFileSync(join(home, 'kwargs.json'), kwargs())
  const env = withCommand(`python3 -IS ${home}/wait.py ${home}/kwargs.json`)
  expect(await probe('2.11', env, { lookups: connections('a') })).toMatchObject({
    results: { 'connection:a': { failure: { cause: 'sealed' } } },
  })
})

it('ends by itself when Airflow hangs', async () => {
  expect(await probe('2.11', withCommand('sleep 20'), { timeoutMs: 1000 })).toMatchObject({
    obstacle: { cause: 'timeout' },
  })
})

it('notices a kwargs file that is newer than the running Airflow', async ({ skip }) => {
  skip(process.platform !== 'linux', 'needs /proc')
  const file = join(home, 'kwargs.json')
  writeFileSync(file, kwargs())
  const env = withCommand(`cat ${file}`)
  const scheduler = spawn('sh', ['-c', 'read line', 'airflow', 'scheduler'], { env: inHome(env) })
  onTestFinished(() => void scheduler.kill())
  expect(await probe('2.11', env)).toMatchObject({ changedFiles: [] })
  utimesSync(file, new Date(), new Date(Date.now() + 5000))
  expect(await probe('2.11', env)).toMatchObject({ changedFiles: [file] })
})

it('does not ignore an unreadable airflow.cfg where Airflow may run as another user', ({ skip }) => {
  skip(process.getuid() !== 0, 'needs root')
  const AIRFLOW_CONFIG = join(tmpdir(), `plenum-closed-${process.pid}.cfg`)
  writeFileSync(AIRFLOW_CONFIG, '[secrets]\nbackend = other.Backend\n', { mode: 0o600 })
  onTestFinished(() => rmSync(AIRFLOW_CONFIG))
  const program = `import os
from plenum_airflow.probe.settings import Settings, may_miss_settings
print(may_miss_settings(Settings()))
os.setuid(1500)
print(may_miss_settings(Settings()))`
  const env = { AIRFLOW_CONFIG, PYTHONPATH: join(import.meta.dirname, '../../dist/python') }
  expect(execFileSync(pythonOf('3.4'), ['-Bc', program], { env, encoding: 'utf8' })).toBe('False\nTrue\n')
})
