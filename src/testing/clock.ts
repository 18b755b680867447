/**
 * A test server's clock, which a test can move.
 *
 * The clock follows the system clock until the test first moves it. After that it stays frozen between moves, so that
 * nothing expires unexpectedly during a test. The server uses it for all timestamps and expiry: tokens, leases, secret
 * IDs, wrapped responses, lockouts, rate limits, deletion times, rotation and the audit log.
 *
 * Connection and request timeouts, and Airflow's timeouts, use the system clock instead.
 */
import { TestServerError } from './errors.ts'
import { parseDurationSeconds } from '../base/text/duration.ts'

export interface TestClock {
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /**
   * Moves the clock forward by a number of milliseconds or by a Vault duration such as `90s`, `1h30m` or `7d`. Passing
   * 0 freezes the clock. The server immediately rejects anything that has expired. The promise resolves once the
   * expired data has also been deleted.
   * @throws {TestServerError} 'testing-clock' for a negative number or an invalid duration
   */
  advance(by: number | string): Promise<void>
  /**
   * Sets the clock to a `Date`, Unix milliseconds or a date string. The time may be in the past. The promise resolves
   * once expired data has been deleted.
   * @throws {TestServerError} 'testing-clock' for an invalid time
   */
  set(to: Date | number | string): Promise<void>
  /** Unfreezes the clock, which continues in real time from its current value. */
  run(): void
}

/**
 * Creates a test clock. `system` returns the system time in Unix milliseconds. `onMove` is called after each move to
 * delete expired data.
 */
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
    `cannot advance the clock by ${given}: expected a non-negative number of milliseconds or a duration such as '90s', '1h30m' or '7d'; use \`set\` to go back in time`,
  )
}

/** The latest time that a `Date` can hold. */
const MAX_DATE_MS = 8.64e15

function instantOf(to: Date | number | string): number {
  const time = typeof to === 'number' ? to : new Date(to).getTime()
  if (Number.isFinite(time) && Math.abs(time) <= MAX_DATE_MS) return time
  throw new TestServerError(
    'testing-clock',
    `cannot set the clock to ${typeof to === 'object' ? 'an invalid date' : JSON.stringify(to)}: expected a Date, Unix milliseconds, or a string such as '2030-01-01T00:00:00Z'`,
  )
}
