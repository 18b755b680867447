import { expect, it } from 'vitest'
import { isDue, mayLead, reasonIn } from './jobs.ts'

const [MINUTE, DAY] = [60_000, 86_400_000]

it.each([
  [0, DAY],
  [1, MINUTE],
  [2, 4 * MINUTE],
  [3, 16 * MINUTE],
  [900, 60 * MINUTE],
])('after %i failures, runs a daily job again after %i ms', (failures, delay) => {
  expect([delay - 1, delay].map((now) => isDue(DAY, { at: 0, failures }, 30_000, now))).toEqual([false, true])
})

it('does not wait for a result that is dated in the future', () => {
  expect(isDue(DAY, { at: 5 * DAY, failures: 0 }, 30_000, DAY)).toBe(true)
})

it("takes over only after a silence or a stop, whatever the other host's clock says", () => {
  const b = { instance: 'b', host: 'elsewhere', at: DAY }
  const other = { instance: 'a', host: 'h', at: 0, intervalMs: 1000, isStopped: false, declarations: '', jobs: {} }
  expect([mayLead(other, b, 2999), mayLead(other, b, 3000)]).toEqual([false, true])
  expect([mayLead({ ...other, isStopped: true }, b, 0), mayLead(other, other, 0)]).toEqual([true, true])
  expect([2999, 3000].map((at) => mayLead(other, { ...b, host: 'h', at }, 0))).toEqual([false, true])
})

it('explains a failure with the error, or with the report of a command that ran to its end', () => {
  expect(reasonIn({ stdout: 'a\n', stderr: 'warning: slow\nplenum: disk full\n        a hint\n' })).toBe('disk full')
  expect(reasonIn({ stdout: 'connection db waits\n  2 open sessions\n', stderr: '' })).toBe(
    'connection db waits; 2 open sessions',
  )
  expect(reasonIn({ stdout: '', stderr: '' })).toBeUndefined()
})
