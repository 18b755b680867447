/**
 * Reports requests that are rejected before they reach the API. Audit devices never see these requests, so the reports
 * go to the server log.
 *
 * Invariant: a client that sends only malformed requests cannot flood the log. Reports are rate-limited, and suppressed
 * ones are counted.
 */
import type { MalformedRequest } from '../core/index.ts'
import { BurstLimiter } from './burst-limiter.ts'

export type NoteMalformed = (request: Omit<MalformedRequest, 'untold'>) => void

const REPORT_RATE_LIMIT = { atOnce: 20, eachSecond: 1 }

/**
 * Wraps `tell` in a rate limit. Each report includes the number of reports that were suppressed since the previous
 * report. `now` returns Unix milliseconds.
 */
export function rateLimitedReporter(tell: (request: MalformedRequest) => void, now: () => number): NoteMalformed {
  const limiter = new BurstLimiter(REPORT_RATE_LIMIT, now())
  let untold = 0
  return (request) => {
    if (limiter.strike(now())) {
      tell({ ...request, untold })
      untold = 0
    } else untold += 1
  }
}
