/**
 * Two teams each have their own project file. Each team can plan, apply and verify its project, even if the other
 * team's values are missing. Runs against the embedded server or any Vault or OpenBao (see target.helper.ts).
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import {
  applyHub,
  importSource,
  isVerified,
  type OpenHub,
  openHub,
  type Plan,
  planHub,
  silent,
  verifyOpenHub,
} from '../../../src/api/index.ts'
import { bringUpThere, placeToBringUp } from '../../../src/features/lifecycle/up.ts'
import { openTarget, type Target } from '../../support/target.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-projects-'))
const folder = join(work, 'hub')
const options = { hub: folder, environment: 'dev' }
const signal = AbortSignal.timeout(110_000)
const doing = { observer: silent, signal }
const yes = async (): Promise<boolean> => true

let target: Target
let name: string

const write = (file: string, text: string): void => writeFileSync(join(folder, file), text)
const TRADING = `owner: trading@example.com   # reviews this file
variables:
  symbols: AAPL
  old: x
secrets:
  exchange: { key: { env: EXCHANGE_KEY } }
`
const ANALYTICS = `owner: analytics@example.com
variables:
  warehouse: { env: WAREHOUSE }
  outdated: x
`

beforeAll(async () => {
  target = await openTarget()
  name = target.unique('teams')
  mkdirSync(join(folder, 'projects'), { recursive: true })
  write(
    'plenum.yaml',
    `version: 1
hub: ${name}
airflow: { version: "3.3", provider: "4.8" }
vault: { mount: ${name} }
environments:
  dev: { vault: { address: "${target.address}" } }
projects:
  trading: { file: projects/trading.yaml }
  analytics: { file: projects/analytics.yaml }
`,
  )
  write('projects/trading.yaml', TRADING)
  write('projects/analytics.yaml', ANALYTICS)
  vi.stubEnv('VAULT_TOKEN', target.token)
  vi.stubEnv('XDG_CONFIG_HOME', join(work, 'config'))
  vi.stubEnv('EXCHANGE_KEY', 'planted-key')
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await target.close()
  rmSync(work, { recursive: true, force: true })
})

const openFor = (project: string): OpenHub => openHub(options, silent, { project })
const addresses = ({ changes }: Plan): string[] => changes.map(({ action, address }) => `${action} ${address}`)

it('a team applies its project while another team is missing a variable', async () => {
  expect(() => openHub(options, silent)).toThrow('analytics.yaml:3:14')
  expect(() => openFor('analytics')).toThrow('WAREHOUSE is not set')

  const project = 'trading'
  const { plan, applied } = await applyHub(openFor(project), { ...doing, project, approve: yes })
  expect(addresses(plan)).toEqual([
    `create mount:${name}`,
    ...(plan.changes.some(({ kind }) => kind === 'auth') ? ['create auth:approle'] : []),
    `create policy:plenum-${name}-project-trading`,
    `create role:plenum-${name}-project-trading`,
    'create variable:old',
    'create variable:symbols',
    'create secret:trading/exchange',
  ])
  expect(applied?.notDone).toEqual([])
  expect((await planHub(openFor(project), { ...doing, project })).changes).toEqual([])
})

it('an unknown project is rejected, and the hint lists the existing projects', async () => {
  const wrong = { code: 'project-unknown', hint: expect.stringContaining('trading, analytics') }
  expect(() => openFor('tradin')).toThrow(expect.objectContaining(wrong))
  const hub = openHub(options, silent, 'unchecked')
  await expect(planHub(hub, { ...doing, project: 'tradin' })).rejects.toMatchObject(wrong)
  await expect(verifyOpenHub(hub, { ...doing, project: 'tradin' })).rejects.toMatchObject(wrong)
})

it("a team deletes what it no longer declares, and neither deletes nor sees other teams' entries", async () => {
  vi.stubEnv('WAREHOUSE', 'planted-warehouse')
  const whole = openHub(options, silent)
  const place = await placeToBringUp(whole, doing)
  if (place.kind !== 'there') throw new Error('the Vault of this hub does not run')
  expect((await bringUpThere(whole, place.endpoint, { ...doing, approve: yes }))?.apply.notDone).toEqual([])
  vi.stubEnv('WAREHOUSE', undefined)

  write('projects/trading.yaml', TRADING.replace('  old: x\n', ''))
  write('projects/analytics.yaml', ANALYTICS.replace('  outdated: x\n', ''))
  await target.request('POST', `${name}/data/airflow/variables/stranger`, { body: { data: { value: 'x' } } })
  const project = 'trading'
  const { plan } = await applyHub(openFor(project), { ...doing, project, approve: yes })
  expect([addresses(plan), plan.unmanaged]).toEqual([['delete variable:old'], []])

  const verified = await verifyOpenHub(openHub(options, silent, 'unchecked'), { ...doing, project })
  expect(isVerified(verified)).toBe(true)
  const withoutChecks = [true, false].map((ok) => ({ report: { ...verified.report, ok }, real: undefined }))
  expect(withoutChecks.map(isVerified)).toEqual([true, false])
  expect(verified.report.lookups.map(({ id }) => id)).toEqual(['symbols'])
  expect(new Set(verified.report.isolation.map(({ role }) => role))).toEqual(
    new Set([`plenum-${name}-airflow`, `plenum-${name}-project-trading`]),
  )

  vi.stubEnv('WAREHOUSE', 'planted-warehouse')
  const rest = await planHub(openHub(options, silent), doing)
  expect([addresses(rest), rest.unmanaged]).toEqual([['delete variable:outdated'], ['variable:stranger']])
})

it("an import declares its entries in the project's file, and does not overwrite a concurrent edit", async () => {
  const own = join(folder, 'projects/trading.yaml')
  const before = readFileSync(own, 'utf8')
  const plenumYaml = readFileSync(join(folder, 'plenum.yaml'), 'utf8')
  write('.env', 'AIRFLOW_VAR_DESK=planted-desk\n')
  const call = { source: 'env-file', paths: [join(folder, '.env')], ...doing } as const
  const importing = { ...call, options: { ...options, project: ['trading'] } }
  const edited = `${before}# a note of Ann's\n`
  const editing = async (): Promise<boolean> => {
    writeFileSync(own, edited)
    return true
  }
  await expect(importSource({ ...importing, approve: editing })).rejects.toMatchObject({ code: 'import-hub-changed' })
  expect(readFileSync(own, 'utf8')).toBe(edited)

  const { outcome } = await importSource({ ...importing, approve: yes })
  expect(outcome?.proof.map(({ id, outcome: one }) => [id, one.kind])).toEqual([['desk', 'equal']])
  expect(readFileSync(own, 'utf8')).toBe(
    edited.replace('  symbols: AAPL\n', '  symbols: AAPL\n  desk: { external: true } # plenum: case-insensitive\n'),
  )
  expect(readFileSync(join(folder, 'plenum.yaml'), 'utf8')).toBe(plenumYaml)
})
