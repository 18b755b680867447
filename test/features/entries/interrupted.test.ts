/** Tests the single-entry commands after an interruption, and from an outdated checkout. */
import { afterEach, expect, it, vi } from 'vitest'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { VaultClient, VaultError } from '../../../src/vault/index.ts'
import { CANARY, EntriesHub } from '../../support/entries.helper.ts'
import { agreeing } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()
afterEach(() => vi.restoreAllMocks())

const PRICES = 'prices: { conn_type: http, host: prices, password: { env: PRICES }, share_with: [analytics] }'
const HANDED_OVER = 'prices: { conn_type: http, host: prices, password: { env: PRICES } }'

function start(): Promise<EntriesHub> {
  return new EntriesHub()
    .put('.env', `PRICES=${CANARY}-1\n`)
    .declare()
    .edit(/prices: .*/, PRICES)
    .up()
}

/** Simulates a kill: makes the command hang forever at the first write that matches `pattern`, after `skip` matches. */
async function killAt(pattern: RegExp, command: () => Promise<unknown>, skip = 0): Promise<void> {
  const request = Reflect.get(VaultClient.prototype, 'request')
  let matches = 0
  // The command's lease names a process that does not exist, and its client stays silent afterwards.
  const { pid } = process
  Object.defineProperty(process, 'pid', { value: 2 ** 22 + 1 })
  await new Promise<void>((resolve, reject) => {
    vi.spyOn(VaultClient.prototype, 'request').mockImplementation(function (this: VaultClient, method, path, options) {
      if (method !== 'GET' && pattern.test(path)) matches += 1
      if (matches <= skip) return request.call(this, method, path, options)
      resolve()
      this.request = () => new Promise(() => undefined)
      return this.request(method, path)
    })
    command().then(() => reject(new Error('the command finished')), reject)
  }).finally(() => Object.defineProperty(process, 'pid', { value: pid }))
  vi.restoreAllMocks()
}

async function metadata(hub: EntriesHub, path: string, ...keys: string[]): Promise<unknown> {
  return field(await hub.target.request('GET', `${hub.name}/metadata/airflow/connections/${path}`), 'data', ...keys)
}

it.each([2, 1])(
  'a second set updates the copies that the first did not reach, with value %i in .env',
  async (inFile) => {
    const hub = await start()
    const set = () => hub.set('prices', 'password', `${CANARY}-2`)
    await killAt(/data\/.*analytics\/prices/, set)
    hub.put('.env', `PRICES=${CANARY}-${inFile}\n`)
    expect(await set()).toMatchObject({ status: 'saved', version: 2, unfinished: [] })
    expect(await hub.read('connections/analytics/prices')).toMatchObject({ password: `${CANARY}-2` })
    expect(await set()).toMatchObject({ status: 'unchanged' })
  },
)

it('a copy whose metadata was not written still counts as a copy', async () => {
  const hub = await start()
  await killAt(/metadata\/.*analytics\/prices/, () => hub.set('prices', 'password', `${CANARY}-2`))
  expect(await hub.set('prices', 'password', `${CANARY}-3`)).toMatchObject({ status: 'saved', unfinished: [] })
  expect(await hub.read('connections/analytics/prices')).toMatchObject({ password: `${CANARY}-3` })
})

it.each([
  ['between two versions', /\/data\/.*trading\/quotes/, 1],
  ['before the new copy is written', /analytics\/quotes/, 0],
  ['before the old copy is deleted', /delete\/.*analytics\/prices/, 0],
  ['before the old entry is deleted', /delete\/.*trading\/prices/, 0],
])('a second rename finishes one that was killed %s', async (_, pattern, skip) => {
  const hub = await start()
  await hub.set('prices', 'password', `${CANARY}-2`)
  await killAt(pattern, () => hub.rename('prices', 'quotes'), skip)
  expect(await hub.rename('prices', 'quotes')).toMatchObject({ status: 'saved', version: 2, unfinished: [] })
  for (const team of ['trading', 'analytics']) {
    expect(await hub.read(`connections/${team}/quotes`)).toMatchObject({ password: `${CANARY}-2` })
    expect(await hub.read(`connections/${team}/prices`)).toBe(404)
  }
  expect((await hub.pending()).filter((line) => !line.includes('policy:'))).toEqual([])
})

it('a half-finished rename fails verify, and apply keeps the old entry', async () => {
  const hub = await start()
  await hub.set('broker', 'password', `${CANARY}-2`)
  await killAt(/\/data\/.*trading\/dealer/, () => hub.rename('broker', 'dealer'), 1)
  await hub.apply()
  expect(await hub.problems()).toEqual([expect.stringContaining('the rename was interrupted')])
  await expect(hub.rename('dealer', 'agent')).rejects.toMatchObject({ code: 'entry-unfinished' })
  await hub.rename('broker', 'dealer')
  expect([await hub.reveal('dealer'), await hub.problems()]).toEqual([`${CANARY}-2`, []])
})

it('renaming and renaming back keeps the oldest version, and none is readable under the old id', async () => {
  const hub = await start()
  for (let version = 2; version <= 8; version += 1) await hub.set('broker', 'host', `host-${version}`)
  await hub.rename('broker', 'dealer')
  expect(await hub.read('connections/trading/broker?version=1')).toBe(404)
  expect(await hub.rename('dealer', 'broker')).toMatchObject({ version: 16 })
  expect(await hub.read('connections/trading/broker?version=9')).toMatchObject({ host: 'broker' })
})

it('an apply with the old id leaves a renamed entry alone, unless told to overwrite', async () => {
  const hub = await start()
  await hub.rename('prices', 'quotes')
  await hub.declare().apply()
  expect((await hub.plan()).blocked).toMatchObject([{ text: expect.stringContaining('renamed to quotes') }])
  expect(await hub.read('connections/analytics/quotes')).toMatchObject({ host: 'prices' })
  expect(await hub.read('connections/trading/prices')).toBe(404)
  await hub.up({ overwrite: true })
  expect(await hub.read('connections/trading/quotes')).toBe(404)
})

it('an apply with the old id leaves a renamed entry alone even if a copy with the old id remains', async () => {
  const hub = await start()
  await hub.edit(PRICES, HANDED_OVER).rename('prices', 'quotes')
  expect(await hub.read('connections/analytics/prices')).toBe(404)
  await hub.target.request('POST', `${hub.name}/undelete/airflow/connections/analytics/prices`, {
    body: { versions: [1] },
  })
  expect(await hub.read('connections/analytics/prices')).toMatchObject({ host: 'prices' })
  await hub.declare().apply()
  expect(await hub.read('connections/trading/quotes')).toMatchObject({ host: 'prices' })
})

it('set refuses to write to a path that is only a copy', async () => {
  const hub = await start()
  hub.edit(`    ${PRICES}\n`, '').edit('warehouse:', `${HANDED_OVER}\n    warehouse:`)
  await expect(hub.set('prices', 'password', `${CANARY}-2`)).rejects.toMatchObject({ code: 'entry-decided-elsewhere' })
})

it('a password stays replaced after a copy has become the original', async () => {
  const hub = await start()
  await hub.edit(PRICES, HANDED_OVER).up({ overwrite: true })
  await hub.set('prices', 'password', `${CANARY}-2`)
  await hub.edit(HANDED_OVER, PRICES).up({ overwrite: true })
  await hub.edit(`    ${PRICES}\n`, '').edit('warehouse:', `${HANDED_OVER}\n    warehouse:`).up()
  const { drifted } = await hub.put('.env', `PRICES=${CANARY}-1\n`).plan()
  expect(drifted).toMatchObject([{ address: 'connection:prices', returns: [{ reason: 'replaced', version: null }] }])
})

it('a second apply finishes transferring an entry that is shared with all teams', async () => {
  const hub = await start()
  const logs = 'logs: { conn_type: http, host: logs, password: { generate: {} }, shared: true }'
  hub.edit(`    ${logs}\n`, '').edit('warehouse:', `${logs}\n    warehouse:`)
  await killAt(/delete\/.*trading\/logs/, () => hub.apply())
  await hub.up()
  expect(await metadata(hub, 'shared/logs', 'custom_metadata', 'plenum-copy-of')).toBe(
    'airflow/connections/analytics/logs',
  )
})

it('revoke denies every path of an entry in Vault, and a second run lifts no denial', async () => {
  const hub = await start()
  await hub.declare({ teams: 'moving' }).up()
  await revoke(hub.declare({ teams: 'apart' }).edit(PRICES, HANDED_OVER).open(), 'prices', agreeing())
  const reads = () =>
    Promise.all([hub.read('connections/prices', 'airflow'), hub.read('connections/analytics/prices', 'team-analytics')])
  expect(await reads()).toEqual([403, 403])
  await hub.target.request('POST', `${hub.name}/delete/airflow/connections/prices`, { body: { versions: [1] } })
  await revoke(hub.open(), 'prices', agreeing())
  expect(await reads()).toEqual([403, 403])
})

it('an outdated checkout does not share an entry again by changing or renaming it', async () => {
  const hub = await start()
  await hub.edit(PRICES, HANDED_OVER).up()
  hub.edit(HANDED_OVER, PRICES)
  const { notes, unfinished } = await hub.set('prices', 'password', `${CANARY}-2`)
  expect([notes.join(), unfinished]).toEqual([
    expect.stringContaining('shared copy at airflow/connections/analytics/prices does not exist'),
    [],
  ])
  await hub.rename('prices', 'quotes')
  for (const id of ['prices', 'quotes']) expect(await hub.read(`connections/analytics/${id}`)).toBe(404)
  expect(await hub.read('connections/trading/quotes')).toMatchObject({ password: `${CANARY}-2` })
})

it('an entry that is not at its declared path is revoked at its actual path, and is not duplicated', async () => {
  const hub = await start()
  hub.edit(`    ${PRICES}\n`, '').edit('    warehouse:', `    ${HANDED_OVER}\n    warehouse:`)
  await hub.target.request('DELETE', `${hub.name}/metadata/airflow/connections/analytics/prices`)
  await expect(hub.set('prices', 'password', `${CANARY}-2`)).rejects.toThrow(
    'stored in Vault at airflow/connections/trading/prices',
  )
  await hub.run((open) => revoke(open, 'connection:prices', agreeing()))
  expect(await hub.read('connections/trading/prices', 'team-trading')).toBe(403)
})

it.each([
  ['set', (hub) => hub.set('prices', 'password', `${CANARY}-3`)],
  ['set of a new environment variable', (hub) => hub.set('trading/API_KEY', undefined, `${CANARY}-3`)],
  ['add', (hub) => hub.add('feed', `http://app:${CANARY}-3@feed`)],
  ['restore', (hub) => hub.restore('prices', 1)],
  ['remove', (hub) => hub.remove('prices')],
])('%s says that it saved, although Vault goes away right afterwards', async (_, command) => {
  const hub = await start()
  await hub.set('prices', 'password', `${CANARY}-2`)
  const request = Reflect.get(VaultClient.prototype, 'request')
  const outage = new VaultError('vault-unreachable', 'gone', { method: 'GET', path: '', address: hub.target.address })
  let isSaved = false
  vi.spyOn(VaultClient.prototype, 'request').mockImplementation(async function (
    this: VaultClient,
    method,
    path,
    options,
  ) {
    if (isSaved) throw outage
    const response = await request.call(this, method, path, options)
    isSaved = method !== 'GET' && /\/(?:data|delete)\/(?:airflow|projects)\//.test(path)
    return response
  })
  const { status, unfinished } = await command(hub)
  expect([status, unfinished.length > 0]).toEqual(['saved', true])
})
