/** One writer at a time. The tests move the clocks instead of waiting for a lease to expire. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { withLease } from '../../src/core/lease/lease.ts'
import { withVault } from '../../src/core/runtime/with-vault.ts'
import { applyHub, silent } from '../../src/api/index.ts'
import { renameEntry } from '../../src/features/entries/rename.ts'
import { clientOf, HOW, TwoVaults, useTwoVaults } from '../support/two-vaults.helper.ts'
import { VaultClient } from '../../src/vault/index.ts'

useTwoVaults()
afterEach(() => vi.restoreAllMocks())

const SAMPLE = JSON.parse(readFileSync(join(import.meta.dirname, '../older-hubs/environment-1/lease.json'), 'utf8'))

const newHub = () =>
  new TwoVaults(`
teams: apart
projects:
  cranes: { variables: { region: north } }
  ships: { variables: { flag: blue } }`).apply('prod')

function leased(two, options, work = async (_client) => undefined, observer = silent) {
  const hub = two.open('prod')
  return withVault({
    hub,
    observer,
    work: (_, client) => withLease({ ...hub, ...HOW, observer, client }, options, () => work(client)),
  })
}

/** Writes a lease as a command on another machine does. */
function holdElsewhere(two, name, renewedAt = Date.now()) {
  const data = { ...SAMPLE, holder: { ...SAMPLE.holder, renewedAt } }
  return clientOf('prod').request('POST', `${two.name}/data/plenum/${two.name}/${name}`, { body: { data } })
}

function advance(clock, ms) {
  const now = clock.now.bind(clock)
  vi.spyOn(clock, 'now').mockImplementation(() => now() + ms)
}

const onWaiting = (act) => ({ tell: ({ text = '' }) => void (text.includes('waiting') && act()) })
const neverWaiting = onWaiting(() => expect.unreachable('the command waited'))

it('never lets overlapping writers in together', async () => {
  const two = await newHub()
  const events = []
  const work = async (client) => {
    events.push('in')
    await client.request('GET', 'sys/mounts')
    events.push('out')
  }
  await Promise.all([undefined, 'cranes', undefined, 'cranes'].map((project) => leased(two, { project }, work)))
  expect(events.join(' ')).toBe('in out in out in out in out')
})

it('names a holder that keeps renewing', async () => {
  const two = await newHub()
  await holdElsewhere(two, 'leases/cranes')
  const observer = onWaiting(() => holdElsewhere(two, 'leases/cranes').then(() => advance(performance, 15_000)))
  await expect(renameEntry(two.open('prod'), 'region', 'area', { ...HOW, observer })).rejects.toMatchObject({
    code: 'lease-held',
    message: expect.stringContaining(SAMPLE.holder.who),
  })
  expect(two.text()).toContain('region')
})

it('takes over from a holder that stopped renewing, and at once if that was long ago', async () => {
  const two = await newHub()
  await holdElsewhere(two, 'lease')
  const skip = vi.fn(() => advance(performance, 15_000))
  expect(await leased(two, {}, async () => skip.mock.calls.length, onWaiting(skip))).toBe(1)
  await holdElsewhere(two, 'lease', SAMPLE.holder.renewedAt)
  await leased(two, { project: 'ships' }, undefined, neverWaiting)
})

it.each(['lease', 'leases/ships'])('stops a stalled holder after another command took %s', async (name) => {
  const two = await newHub()
  const work = async (client) => {
    await holdElsewhere(two, name)
    advance(Date, 20_000)
    await client.request('POST', `${two.name}/data/airflow/variables/late`, { body: { data: { value: 'x' } } })
  }
  await expect(leased(two, {}, work)).rejects.toMatchObject({ code: 'lease-lost' })
  expect(await two.stored('prod', 'variables/late')).toBeUndefined()
})

/** Applies a new variable, and stalls between its data and its metadata while `meanwhile` runs. */
async function stalledApply(meanwhile) {
  const two = await newHub()
  two.put('plenum.yaml', two.text().replace('flag: blue', 'flag: blue, berth: first'))
  const request = Reflect.get(VaultClient.prototype, 'request')
  const spy = vi.spyOn(VaultClient.prototype, 'request').mockImplementation(async function (method, path, options) {
    const answer = await request.call(this, method, path, options)
    if (method === 'POST' && /\/data\/.*berth$/.test(path)) {
      spy.mockRestore()
      await holdElsewhere(two, 'lease', SAMPLE.holder.renewedAt)
      await meanwhile(two, path)
      advance(Date, 20_000)
    }
    return answer
  })
  await Promise.allSettled([applyHub(two.open('prod'), HOW)])
  two.put('plenum.yaml', two.text().replace('first', 'second'))
  return (await applyHub(two.open('prod'), HOW)).plan
}

it.each([
  ['wrote nothing', () => undefined],
  ['adopted it', (two) => two.apply('prod')],
])('finishes the entry of a stalled apply after the new holder %s', async (_, meanwhile) => {
  expect(await stalledApply(meanwhile)).toMatchObject({ drifted: [], changes: [{ action: 'update' }] })
})

it("does not mark another program's version when a stalled apply resumes", async () => {
  const write = (_, path) => clientOf('prod').request('POST', path, { body: { data: { value: 'theirs' } } })
  expect(await stalledApply(write)).toMatchObject({ drifted: [{ reason: 'foreign' }], changes: [] })
})

it("keeps one team's pipeline from blocking another's", async () => {
  const two = await newHub()
  await holdElsewhere(two, 'leases/cranes')
  two.put('plenum.yaml', two.text().replace('blue', 'green'))
  await two.as('ci-ships', async () => {
    const observer = { tell: ({ kind, text }) => expect(kind, text).not.toBe('warning') }
    const { applied } = await applyHub(two.open('prod'), { ...HOW, observer, project: 'ships' })
    expect(applied.done).toHaveLength(1)
    for (const name of ['lease', 'leases/cranes']) {
      const write = (client) =>
        client.request('POST', `${two.name}/data/plenum/${two.name}/${name}`, { body: { data: {} } })
      await expect(leased(two, { project: 'ships' }, write)).rejects.toMatchObject({ code: 'vault-denied' })
    }
  })
})

it('lets an urgent command pass', async () => {
  const two = await newHub()
  await holdElsewhere(two, 'lease')
  expect(await leased(two, { neverWaits: true }, async () => 'done', neverWaiting)).toBe('done')
})

it('plans and asks again if another command wrote during the confirmation', async () => {
  const two = await newHub()
  two.put('plenum.yaml', two.text().replace('north', 'south').replace('blue', 'green'))
  const asked = []
  const approve = async ({ changes }) => {
    if (asked.push(changes.length) === 1) await applyHub(two.open('prod'), { ...HOW, project: 'ships' })
    return true
  }
  const { applied } = await applyHub(two.open('prod'), { ...HOW, approve })
  expect([asked, applied.notDone]).toEqual([[2, 1], []])
})
