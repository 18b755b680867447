import { expect, it } from 'vitest'
import { misdated, newestFirst, nextSequence } from './order.ts'

const DAY = 86_400_000

it('orders by sequence number, then backups from older releases by time, with a future time last', () => {
  const ordered = [
    { sequence: 2, takenAt: DAY },
    { sequence: 1, takenAt: 900 * DAY },
    { takenAt: 5 * DAY },
    { takenAt: 4 * DAY },
    { takenAt: 800 * DAY },
  ]
  expect(ordered.toReversed().sort(newestFirst(10 * DAY))).toEqual(ordered)
  expect([nextSequence([...ordered, undefined]), nextSequence([])]).toEqual([3, 1])
})

it.each([
  ['none', [4, 3, 2], []],
  ['one in the future', [4, 900, 2], [900]],
  ['one that was dated in the future when it was taken', [5, 4, 50, 2], [50]],
  ['one in the past', [1, 12, 11, 10], [1]],
  ['both, if two backups contradict only each other', [1, 10], [1, 10]],
])('finds misdated backups: %s', (_, days, wrong) => {
  const backups = days.map((day) => ({ takenAt: day * DAY }))
  expect([...misdated(backups, 100 * DAY)].map(({ takenAt }) => takenAt / DAY)).toEqual(wrong)
})
