/**
 * Tests Plenum's operations as library calls: without a terminal or command-line arguments, and with nothing printed.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import {
  applyHub,
  bringUpHere,
  importSource,
  isVerified,
  type OperationEvent,
  openHub,
  planHub,
  verifyOpenHub,
} from '../../src/api/index.ts'
import { startTestServer, type TestServer } from '../../src/api/testing.ts'
import { configureAirflow } from '../../src/features/lifecycle/airflow-config.ts'
import { bringDown } from '../../src/features/lifecycle/down.ts'
import { bringUpThere, placeToBringUp } from '../../src/features/lifecycle/up.ts'

const root = join(import.meta.dirname, '../..')
const work = mkdtempSync(join(tmpdir(), 'plenum-library-'))
const folder = join(work, 'hub')
const options = { hub: folder, environment: 'dev' }
const signal = AbortSignal.timeout(110_000)
let server: TestServer

beforeAll(async () => {
  server = await startTestServer({ mount: null })
  mkdirSync(folder)
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1\nhub: lib\nairflow: { version: "3.3", provider: "4.8", backend: wheel }\nenvironments:\n  dev: { vault: { address: "${server.address}" } }\n  local: { vault: embedded }\nprojects: { trading: { variables: { symbols: AAPL } } }\n`,
  )
  vi.stubEnv('VAULT_TOKEN', server.rootToken.reveal())
  vi.stubEnv('XDG_CONFIG_HOME', join(work, 'config')).stubEnv('XDG_DATA_HOME', join(work, 'data'))
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await server.close()
  rmSync(work, { recursive: true, force: true })
})

it('each operation reports events, requests approval and returns a result without a terminal', async () => {
  const written = [vi.spyOn(process.stdout, 'write'), vi.spyOn(process.stderr, 'write')]
  const events: OperationEvent[] = []
  const observer = { tell: (event: OperationEvent) => void events.push(event) }
  const yes = async (): Promise<boolean> => true
  const no = async (): Promise<boolean> => false
  const hub = openHub(options, observer)

  const plan = await planHub(hub, { observer, signal })
  expect(plan.changes.map(({ address }) => address)).toContain('variable:symbols')
  expect((await applyHub(hub, { approve: no, observer, signal })).applied).toBeUndefined()
  const place = await placeToBringUp(hub, { observer })
  if (place.kind !== 'there') throw new Error('the Vault of this hub runs already')
  const report = await bringUpThere(hub, place.endpoint, { approve: yes, observer, signal })
  expect(report?.apply.done).toHaveLength(plan.changes.length)
  expect((await applyHub(hub, { approve: no, observer, signal })).applied?.done).toEqual([])
  expect(isVerified(await verifyOpenHub(hub, { observer, signal }))).toBe(true)

  const started = await bringUpHere(openHub({ ...options, environment: 'local' }, observer), 0, { observer, signal })
  await started.close()
  expect(started.report.verify.ok).toBe(true)

  expect(await bringDown({ ...options, environment: 'local' })).toBeUndefined()
  expect((await configureAirflow(hub, { format: 'cfg', observer })).text).toContain('[secrets]')

  const env = join(folder, '.env')
  writeFileSync(env, 'AIRFLOW_VAR_DESK=planted-desk\n')
  const source = { source: 'env-file', paths: [env], observer, signal } as const
  const checked = await importSource({ ...source, options: { ...options, check: true }, approve: yes })
  expect(checked.outcome?.proof).toMatchObject([{ outcome: { kind: 'missing' } }])
  const { outcome } = await importSource({ ...source, options, approve: yes })
  expect(outcome?.proof.map(({ id, outcome: one }) => [id, one.kind])).toEqual([['desk', 'equal']])

  expect(written.flatMap((one) => one.mock.calls)).toEqual([])
  expect(new Set(events.map(({ kind }) => kind))).toContain('planned')
  expect(JSON.stringify(events)).not.toContain('planted-')
  for (const one of written) one.mockRestore()
})

it('examples/library runs unmodified, twice in a row', () => {
  const place = join(work, 'example')
  mkdirSync(join(place, 'my-hub'), { recursive: true })
  mkdirSync(join(place, 'node_modules'))
  symlinkSync(root, join(place, 'node_modules/plenum'))
  cpSync(join(root, 'examples/library/import_env.mjs'), join(place, 'import_env.mjs'))
  writeFileSync(join(place, 'my-hub/.env'), 'AIRFLOW_CONN_LAKE=postgres://reader:planted@db.example.com/lake\n')
  for (const _ of ['first', 'again']) {
    const ran = spawnSync(process.execPath, ['import_env.mjs', 'my-hub', 'my-hub/.env'], {
      cwd: place,
      env: { PATH: process.env['PATH'], HOME: join(place, 'home') },
      encoding: 'utf8',
    })
    expect([ran.status, ran.stderr.includes('planted')], ran.stderr).toEqual([0, false])
    expect(ran.stdout).toContain('1 of 1 are in Vault')
  }
})
