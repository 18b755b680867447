import { expect, it } from 'vitest'
import { BurstLimiter } from './burst-limiter.ts'

it('allows a burst, then refills at the set rate, never beyond the burst size', () => {
  const patience = new BurstLimiter({ atOnce: 3, eachSecond: 2 }, 0)
  expect([0, 0, 0, 0].map((now) => patience.strike(now))).toEqual([true, true, true, false])
  expect([1000, 1000, 1000].map((now) => patience.strike(now))).toEqual([true, true, false])
  expect([1e9, 1e9, 1e9, 1e9].map((now) => patience.strike(now))).toEqual([true, true, true, false])
})

it('does not refill when the clock goes backwards', () => {
  const patience = new BurstLimiter({ atOnce: 1, eachSecond: 1 }, 5000)
  expect([5000, 0, 500].map((now) => patience.strike(now))).toEqual([true, false, false])
})
