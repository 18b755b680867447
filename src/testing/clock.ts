/**
 * The clock of a test server, which a test can move.
 *
 * It runs with the system clock until the test moves it for the first time. From then on it stands still between moves,
 * so that nothing expires by itself during a test. The server uses it for everything that it dates or lets expire:
 * tokens, leases, secret-ids, wrapped answers, lockouts, rate limits, deletion times, rotation, the audit log.
 *
 * Time limits of connections and requests, and those of Airflow, use the clock of the machine instead.
 */
import { TestServerError } from './errors.ts'
import { parseDurationSeconds } from '../base/text/duration.ts'

export interface TestClock {
  /** Unix milliseconds. */
  readonly now: () => number
  /**
   * Moves the clock forward by milliseconds, or by a duration as Vault reads it: `90s`, `1h30m`, `7d`. 0 stops the
   * clock. The server refuses expired things at once; the promise resolves when it has also deleted them.
   * @throws {TestServerError} 'testing-clock' for a negative number and for text that is not a duration
   */
  advance(by: number | string): Promise<void>
  /**
   * Sets the clock to a date, to unix milliseconds, or to a text that `Date` reads; also back in time. Resolves as
   * `advance` does.
   * @throws {TestServerError} 'testing-clock' for anything else
   */
  set(to: Date | number | string): Promise<void>
  /** Lets the clock run again with the system clock, beginning at the time that it shows. */
  run(): void
}

/** `system`: the system clock, in unix milliseconds. `onMove`: deletes what has expired after a move. */
export function createClock(system: () => number, onMove: () => Promise<void>): TestClock {
  let stoppedAt: number | undefined
  let ahead = 0
  const now = (): number => stoppedAt ?? system() + ahead
  const moveTo = async (time: number): Promise<void> => {
    stoppedAt = time
    await onMove()
  }
  return {
    now,
    advance: async (by) => moveTo(now() + millisecondsOf(by)),
    set: async (to) => moveTo(instantOf(to)),
    run() {
      ahead = now() - system()
      stoppedAt = undefined
    },
  }
}

function millisecondsOf(by: number | string): number {
  const ms = typeof by === 'number' ? by : (parseDurationSeconds(by) ?? Number.NaN) * 1000
  if (Number.isFinite(ms) && ms >= 0) return ms
  const given = typeof by === 'number' ? String(by) : JSON.stringify(by)
  throw new TestServerError(
    'testing-clock',
    `the clock cannot be moved by ${given}: give milliseconds from 0 on, or a duration such as '90s', '1h30m' or '7d'; use \`set\` to go back`,
  )
}

/** The latest time that a `Date` can hold. */
const FARTHEST = 8.64e15

function instantOf(to: Date | number | string): number {
  const time = typeof to === 'number' ? to : new Date(to).getTime()
  if (Number.isFinite(time) && Math.abs(time) <= FARTHEST) return time
  throw new TestServerError(
    'testing-clock',
    `the clock cannot be set to ${typeof to === 'object' ? 'an invalid date' : JSON.stringify(to)}: give a Date, unix milliseconds, or a text such as '2030-01-01T00:00:00Z'`,
  )
}
