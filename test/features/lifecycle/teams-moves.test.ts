/**
 * Tests that hubs, teams and entries move without losing a value. Runs against the embedded server or any Vault or
 * OpenBao.
 */
import { readFileSync } from 'node:fs'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { VaultClient } from '../../../src/vault/index.ts'
import { embeddedOnly, field } from '../../support/target.helper.ts'
import { PROJECTS, TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()
afterEach(() => vi.restoreAllMocks())
const start = (teams: string, projects = PROJECTS) => new TeamsHub().declare({ teams, projects }).up()
const INTERRUPTS = { code: 'teams-interruption' }

describe('a hub', () => {
  it('moves to team folders and back with its generated values, references, external entries and history', async () => {
    const hub = await start('together')
    await hub.write('variables/outside', { value: 'theirs' })
    const more =
      'symbols: MSFT\n    outside: { external: true }\n    key: { vault: { path: airflow/connections/broker, field: password } }'
    await hub.edit('symbols: AAPL', more).up()
    const broker = await hub.read('connections/broker')
    const operator = await hub.target.request('POST', 'auth/token/create', {
      body: { policies: [`plenum-${hub.name}-operator`] },
    })
    const step = (teams: string) =>
      hub.withToken(String(field(operator, 'auth', 'client_token')), () => hub.declare({ teams }).up())
    await step('moving')
    expect(await hub.read('connections/broker', 'airflow')).toEqual(broker)
    await step('apart')
    expect(await hub.read('connections/trading/broker')).toEqual(broker)
    expect(await hub.read('variables/trading/symbols?version=1')).toEqual({ value: 'AAPL' })
    expect(await hub.read('connections/broker')).toBe(404)
    expect((await hub.target.request('GET', `auth/approle/role/plenum-${hub.name}-airflow`)).status).toBe(404)
    await step('moving')
    await step('together')
    expect(await hub.read('connections/broker', 'airflow')).toEqual(broker)
    expect(await hub.read('variables/outside')).toEqual({ value: 'theirs' })
    expect(await hub.read('variables/symbols?version=3')).toEqual({ value: 'AAPL' })
    for (const path of ['trading/broker', 'shared/logs', 'analytics/prices'])
      expect(await hub.read(`connections/${path}`)).toBe(404)
    expect((await hub.plan()).unmanaged).toEqual([])
  })

  it.each([
    ['together', '', 'apart', 'trading/'],
    ['apart', 'trading/', 'together', ''],
  ])('switches from %s in one step only with --at-once', async (from, old, teams, now) => {
    const hub = await start(from)
    const broker = (await hub.read(`connections/${old}broker`)) as object
    hub.declare({ teams }).edit('host: broker', 'host: other')
    await expect(hub.apply()).rejects.toMatchObject(INTERRUPTS)
    await expect(hub.apply({ project: 'trading' })).rejects.toMatchObject({ code: 'teams-whole-hub-first' })
    await hub.up({ atOnce: true })
    expect(await hub.read(`connections/${now}broker`)).toEqual({ ...broker, host: 'other' })
  })

  it('keeps the old paths and role when the new roles cannot be created', async () => {
    const hub = await start('together')
    await hub.withToken(await hub.tokenOf('ci'), () => hub.declare({ teams: 'apart' }).apply({ atOnce: true }))
    expect(await hub.read('variables/symbols', 'airflow')).toEqual({ value: 'AAPL' })
    await hub.up({ atOnce: true })
  })

  // `core/history.test.ts` resumes interrupted copies on Vault.
  embeddedOnly(() => {
    it('finishes a move that was interrupted at any of its writes', async () => {
      const projects =
        'trading: { connections: { logs: { conn_type: http, host: a, password: { generate: {} }, shared: true } } }'
      const { request } = VaultClient.prototype
      let cuts = 0
      for (let isCut = true; isCut; cuts += 1) {
        const hub = await start('together', projects)
        await hub.edit('host: a', 'host: b').apply()
        const logs = await hub.read('connections/logs')
        let left = cuts
        const cutting = vi.spyOn(VaultClient.prototype, 'request').mockImplementation(function (
          this: VaultClient,
          ...call
        ) {
          if (call[0] === 'POST' && call[1].includes('/airflow/')) left -= 1
          return left < 0 ? Promise.reject(new Error('cut off')) : request.apply(this, call)
        })
        await hub.declare({ teams: 'apart' }).apply({ atOnce: true })
        cutting.mockRestore()
        isCut = left < 0
        await hub.up()
        expect(await hub.read('connections/shared/logs', 'airflow-shared')).toEqual(logs)
        expect(await hub.read('connections/trading/logs?version=1')).toMatchObject({ host: 'a' })
      }
      expect(cuts).toBeGreaterThan(8)
    })
  })

  it('reports entries without a project, and does not overwrite a manual change during a move', async () => {
    const hub = await start('together')
    await hub.write('variables/stray', { value: 'x' })
    const { plan } = await hub.declare({ teams: 'moving' }).apply()
    expect(plan.blocked).toMatchObject([{ address: 'variable:stray' }])
    await hub.write('variables/trading/symbols', { value: 'by hand' })
    await hub.declare({ teams: 'apart' }).apply()
    expect(await hub.read('variables/trading/symbols')).toEqual({ value: 'by hand' })
    expect(await hub.read('variables/symbols', 'airflow')).toEqual({ value: 'AAPL' })
  })

  it('has copies in each folder for an old provider, and warns before removing them', async () => {
    const hub = await new TeamsHub().declare({ airflow: { version: '2.11', provider: '4.7.1' } }).up()
    const asked = () =>
      JSON.parse(readFileSync(hub.file('team-analytics', 'backend_kwargs.json'), 'utf8')).variables_path
    expect(asked()).toBe('airflow/variables/analytics')
    expect(await hub.read('variables/analytics/region')).toEqual({ value: 'north' })
    await expect(hub.declare({ airflow: { version: '2.11', provider: '4.8' } }).apply()).rejects.toMatchObject(
      INTERRUPTS,
    )
    await hub.up({ atOnce: true })
    expect(asked()).toEqual(['airflow/variables/analytics', 'airflow/variables/shared'])
  })
})

describe('a team', () => {
  it('keeps its roles, credentials and history under a new name', async () => {
    const hub = await start('apart')
    const credentials = () =>
      ['team', 'project', 'ci'].map((kind) => readFileSync(hub.file(`${kind}-trading`, 'secret_id'), 'utf8'))
    const before = credentials()
    await expect(hub.edit('trading:', 'desk:').apply()).rejects.toMatchObject({
      hint: expect.stringContaining('vault_name: trading'),
    })
    const { changes } = await hub.edit('desk:', 'desk:\n  vault_name: trading').plan()
    expect(new Set(changes.filter(({ kind }) => kind !== 'policy').map(({ action }) => action))).toEqual(
      new Set(['mark']),
    )
    await hub.up()
    expect(credentials()).toEqual(before)
  })

  it('is removed only when its shared entries have a new owner', async () => {
    const hub = await start('apart')
    const logs = await hub.read('connections/trading/logs')
    hub.edit(/trading:[^]*\nanalytics:/, 'analytics:')
    await expect(hub.apply()).rejects.toThrow('logs, prices, region')
    hub.edit('connections:', 'connections:\n    logs: { external: true, shared: true }\n    prices: { external: true }')
    await hub.edit('day:', 'region:').up()
    expect(await hub.read('connections/analytics/logs')).toEqual(logs)
    expect(await hub.read('connections/trading/broker')).toBe(404)
  })
})
