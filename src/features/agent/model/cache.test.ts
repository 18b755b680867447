import { expect, it } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { ResponseCache, type UpstreamFailure } from './cache.ts'

const AWAY: UpstreamFailure = { trouble: 'away', why: 'gone' }

function world() {
  const vault = { time: 0, isAway: false, broken: /^$/, status: 200, asked: [] as number[] }
  const idle: unknown[] = []
  const reach = (): UpstreamFailure | undefined => {
    vault.asked.push(vault.time / 1000)
    return vault.isAway ? AWAY : undefined
  }
  const keeper = new ResponseCache({
    upstream: {
      probe: async () => reach(),
      read: async (key, isIdleMiss) => {
        idle.push(isIdleMiss)
        const said = { status: vault.status, text: sensitive(key), digest: String(vault.status) }
        return reach() ?? (vault.broken.test(key) ? AWAY : said)
      },
    },
    refreshMs: 10_000,
    outageMs: 200_000,
    kept: [],
    now: () => vault.time,
    random: () => 0,
    save: () => undefined,
    tell: () => undefined,
  })
  const pass = async (seconds: number, meanwhile?: () => Promise<unknown>) => {
    for (let left = seconds; left > 0; left -= 1) {
      vault.time += 1000
      await keeper.tick()
      await meanwhile?.()
    }
  }
  return { vault, keeper, pass, idle }
}

it('merges concurrent reads, retries with backoff, and stops serving when an outage lasts too long', async () => {
  const { vault, keeper, pass } = world()
  await Promise.all([keeper.read('a'), keeper.read('a')])
  vault.isAway = true
  await pass(10, () => keeper.read('a'))
  await pass(190, () => Promise.all([keeper.read('a'), keeper.read('b')]))
  expect(vault.asked).toEqual([0, 10, 11, 13, 17, 25, 41, 71, 101, 131, 161, 191])
  expect(await keeper.read('a')).toMatchObject({ ageMs: 200_000, isStale: true })
  await pass(1)
  expect(await keeper.read('a')).toBe('away')
  vault.isAway = false
  await pass(20)
  expect(await keeper.read('a')).toMatchObject({ ageMs: 0, isStale: false })
})

it('detects a revocation even though other paths always fail', async () => {
  const { vault, keeper, pass } = world()
  for (const key of 'abcdefz') await keeper.read(key)
  Object.assign(vault, { broken: /[a-f]/, status: 403 })
  await pass(12)
  vault.isAway = true
  expect(await keeper.read('z')).toMatchObject({ response: { status: 403 } })
})

it('keeps cached values during a flood of misses, and stops refreshing unused paths', async () => {
  const { vault, keeper, pass } = world()
  await keeper.read('a')
  vault.status = 404
  for (let miss = 0; miss < 10_010; miss += 1) await keeper.read(String(miss))
  expect([keeper.state.kept, await keeper.read('a')]).toMatchObject([10_000, { response: { status: 200 } }])
  Object.assign(vault, { time: 35 * 86_400_000, asked: [] })
  await pass(1)
  expect([keeper.state.kept, vault.asked]).toEqual([0, []])
})

it('distinguishes a miss in a background refresh from a miss that a client requested', async () => {
  const { vault, keeper, pass, idle } = world()
  vault.status = 404
  await keeper.read('a')
  await pass(15)
  await keeper.read('a')
  await pass(15)
  expect(idle).toEqual([false, true, false, true])
})
