/**
 * Tests everyday workflows, with the `operator` role and with project roles. Runs against the embedded server or any
 * Vault or OpenBao.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { importSource } from '../../../src/api/index.ts'
import { entryHistory } from '../../../src/features/entries/history.ts'
import { listEntries } from '../../../src/features/entries/list.ts'
import { CANARY, EntriesHub } from '../../support/entries.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const DENIED = { code: 'entry-denied' }
const SAVED = { status: 'saved', unfinished: [] }
const ENV = `# broker\r\nexport BROKER="${CANARY}-old" # since May\r\n`

describe.each(['together', 'apart'])('with teams %s', (teams) => {
  let hub: EntriesHub
  const path = (id: string, team = 'trading'): string => `connections/${teams === 'apart' ? `${team}/` : ''}${id}`
  const catalog = async () =>
    JSON.stringify(await hub.target.request('GET', `${hub.name}/data/plenum/${hub.name}/catalog/trading`))

  beforeAll(async () => {
    hub = await new EntriesHub().put('.env', ENV).declare({ teams }).edit('{ generate: {} }', '{ env: BROKER }').up()
  })

  it('explains why a lookup fails, and the suggested fix works', async () => {
    expect(await hub.why('Broker')).toMatchObject({
      message: "The conn_id `Broker` isn't defined",
      hint: 'use the id broker in the DAG',
    })
    expect((await hub.why('orders')).hint).toContain('plenum add connection orders')
    expect(await hub.add('orders', `postgresql://app:${CANARY}%40@db:5432/orders?x=${CANARY}`)).toMatchObject(SAVED)
    expect(await hub.reveal('orders')).toBe(`${CANARY}@`)
    expect((await hub.show('orders')).fields.map(({ value }) => value)).toEqual([
      'postgres',
      'db',
      'app',
      null,
      'orders',
      '5432',
      null,
    ])
    expect(await catalog()).toContain('orders')
    expect(await catalog()).not.toContain(CANARY)
    await hub.write(path('orders'), { conn_type: 'postgres', owner: CANARY })
    expect((await hub.why('orders')).reason).toContain('"owner"')
    expect((await hub.run(listEntries)).filter(({ problem }) => problem !== null)).toMatchObject([{ id: 'orders' }])
    await hub.set('orders', 'owner', null)
    expect((await hub.why('orders')).outcome).toBe('found')
    expect((await hub.why('orders', 'analytics')).hint).toEqual(
      teams === 'apart' ? expect.stringContaining('share_with: [analytics]') : null,
    )
    expect(await hub.pending()).toEqual([])
  })

  it('changes a password in .env, records the author, and restores the previous password', async () => {
    expect(await hub.as('edit-trading', () => hub.set('broker', 'password', `${CANARY}-new`))).toMatchObject({
      ...SAVED,
      undo: 'plenum restore broker 1',
    })
    expect([hub.text('.env'), await hub.reveal('broker'), await hub.pending()]).toEqual([
      ENV.replace('old', 'new'),
      `${CANARY}-new`,
      [],
    ])
    const [newest] = await hub.run((open, how) => entryHistory(open, 'broker', how))
    expect(newest).toMatchObject({
      version: 2,
      state: 'current',
      ...(hub.target.embedded ? { writtenBy: 'token-edit-trading' } : {}),
    })
    await hub.restore('broker', 1)
    expect([hub.text('.env'), await hub.reveal('broker'), await hub.pending()]).toEqual([ENV, `${CANARY}-old`, []])
    expect((await hub.restore('broker', 1)).status).toBe('unchanged')
  })

  it('loses nothing when two users save at once', async () => {
    const { promise, resolve } = meeting()
    const approve = async () => {
      resolve()
      await promise
      return true
    }
    const saves = [
      () => hub.set('warehouse', 'password', CANARY, approve),
      () => hub.set('warehouse', 'host', 'new', approve),
    ]
    const ends = await Promise.allSettled(saves.map((save) => save()))
    expect(ends.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: { code: 'entry-race' } }])
    expect(await hub.pending()).toEqual([])
    await saves[ends.findIndex(({ status }) => status === 'rejected')]?.()
    expect(await hub.read(path('warehouse', 'analytics'))).toMatchObject({ host: 'new', password: CANARY })
  })

  it('limits a user to one project, and lets them replace a value they may not read', async () => {
    rmSync(join(hub.folder, '.plenum/credentials'), { recursive: true })
    expect((await hub.why('prices')).steps[0]?.status).toBe('ok')
    await hub.as('replace-trading', async () => {
      expect(new Set((await hub.run(listEntries)).map(({ project }) => project))).toEqual(new Set(['trading']))
      await expect(hub.show('warehouse')).rejects.toMatchObject(DENIED)
      await expect(hub.set('warehouse', 'password', CANARY)).rejects.toMatchObject(DENIED)
      await expect(hub.add('other', 'http://x', 'analytics')).rejects.toMatchObject(DENIED)
      await expect(hub.reveal('prices')).rejects.toMatchObject(DENIED)
      expect(await hub.set('prices', 'password', CANARY)).toMatchObject(SAVED)
      await expect(hub.restore('prices', 1)).rejects.toMatchObject(DENIED)
      expect(await hub.why('prices')).toMatchObject({ outcome: 'found', steps: [{ status: 'unchecked' }, {}, {}] })
      expect(await hub.add('project_trading_api', 'http://api?a=1&b=2')).toMatchObject(SAVED)
      await hub.change('project_trading_api', (text) => text.replace('"a": "<kept>"', '"c": {"d": 3}'))
      expect([await hub.remove('prices'), await hub.restore('prices', 2)]).toMatchObject([SAVED, SAVED])
    })
    expect(await hub.read(path('prices', 'analytics'))).toEqual({ conn_type: 'http', host: 'prices', password: CANARY })
    expect(JSON.parse(await hub.reveal('project_trading_api', 'extra'))).toEqual({ b: '2', c: { d: 3 } })
    await expect(hub.reveal('prices', 'value')).rejects.toThrow('specify a field')
    await hub.as('review', async () => {
      expect((await hub.show('warehouse')).fields).toContainEqual({
        name: 'password',
        value: null,
        source: 'generated',
      })
      await expect(hub.remove('warehouse')).rejects.toMatchObject(DENIED)
    })
    expect(await hub.as('ci', () => hub.set('region', 'value', 'south'))).toMatchObject(SAVED)
    expect(await hub.as('ci', () => hub.run(listEntries))).toEqual(await hub.run(listEntries))
    expect(await hub.pending()).toEqual([])
  })

  it('removes an entry with its copies, and restores all of them', async () => {
    const [yaml, data] = [hub.text('plenum.yaml'), await hub.read(path('logs'))]
    await hub.remove('logs')
    expect([await hub.read(path('logs')), await hub.read(path('logs', 'shared'))]).toEqual([404, 404])
    expect((await hub.why('logs')).hint).toContain('plenum restore logs 1')
    await hub.restore('logs', 1)
    expect([hub.text('plenum.yaml'), await hub.read(path('logs', 'shared')), await hub.pending()]).toEqual([
      yaml,
      data,
      [],
    ])
  })

  it('renames an entry along with its generated values, history and copies', async () => {
    const [password, key] = [await hub.reveal('logs'), await hub.reveal('trading/exchange', 'key')]
    await hub.set('logs', 'host', 'second')
    expect(await hub.as('operator', () => hub.rename('logs', 'journal'))).toMatchObject(SAVED)
    expect(await hub.as('edit-trading', () => hub.rename('trading/exchange', 'market'))).toMatchObject(SAVED)
    await hub.restore('journal', 1)
    expect(await hub.read(path('journal', 'shared'))).toMatchObject({ host: 'logs', password })
    expect([await hub.read(path('logs', 'shared')), await hub.reveal('trading/market', 'key')]).toEqual([404, key])
    expect((await hub.pending()).filter((line) => !line.includes('policy:'))).toEqual([])
    await hub.rename('journal', 'logs')
    expect([await hub.reveal('logs'), await hub.pending()]).toEqual([password, []])
  })

  it('changes no file when the token is revoked during the confirmation prompt', async () => {
    await hub.as('edit-trading', async (token) => {
      const revoke = async () =>
        (await hub.target.request('POST', 'auth/token/revoke', { body: { token } })).status === 204
      await expect(hub.set('broker', 'password', CANARY, revoke)).rejects.toMatchObject({ code: 'vault-denied' })
      await expect(hub.run(listEntries)).rejects.toMatchObject(DENIED)
    })
    expect(hub.text('.env')).toBe(ENV)
  })
})

/** Returns a barrier: its promise resolves once `resolve` has been called twice. */
function meeting(): { promise: Promise<unknown>; resolve: () => void } {
  const arrivals: ((value?: unknown) => void)[] = []
  const promise = Promise.all([1, 2].map(() => new Promise((arrive) => arrivals.push(arrive))))
  return { promise, resolve: () => arrivals.pop()?.() }
}

it('does not let a later import overwrite a value that a user set or added with an old one', async () => {
  const old = (ids: string[]) => ids.map((id) => `AIRFLOW_CONN_${id}=http://app:old@host\n`).join('')
  const hub = await new EntriesHub()
    .put('old.env', old(['TRADING_A']))
    .declare({ teams: 'moving' })
    .up()
  const call = {
    source: 'env-file',
    paths: [join(hub.folder, 'old.env')],
    options: { hub: hub.folder, environment: 'dev' },
  } as const
  const bring = () => hub.run((_, how) => importSource({ ...call, ...how, approve: async () => true }))
  await bring()
  await hub.set('trading_a', 'password', CANARY)
  await hub.add('trading_b', `http://app:${CANARY}@host`)
  hub.put('old.env', old(['TRADING_A', 'TRADING_B']))
  expect((await bring()).outcome?.leftAlone).toHaveLength(2)
  for (const path of ['trading_a', 'trading_b', 'trading/trading_a', 'trading/trading_b'])
    expect(await hub.read(`connections/${path}`)).toMatchObject({ password: CANARY })
})
