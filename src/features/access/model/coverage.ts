/**
 * Checks whether an audit log, or several combined, covers a period. A long interval without records counts as a gap,
 * because Plenum cannot tell an idle server from a lost log file. The order of the records does not matter, because
 * only the first and last timestamp of each hour are stored.
 */
import { isoSecond } from '../../../base/text/time.ts'
const HOUR = 3_600_000

export interface ReviewPeriod {
  /** Unix milliseconds. */
  readonly since: number
  readonly until: number
  /** The longest idle time to accept in a node's audit log, in milliseconds. */
  readonly maxSilence?: number | undefined
}

export class Coverage {
  readonly #hours = new Map<number, { first: number; last: number }>()

  add(time: number): void {
    const key = Math.floor(time / HOUR)
    const hour = this.#hours.get(key)
    if (hour === undefined) this.#hours.set(key, { first: time, last: time })
    else if (time > hour.last) hour.last = time
    else if (time < hour.first) hour.first = time
  }

  /** Describes each gap as a phrase to append to the log's name. Returns an empty list if the period is covered. */
  gaps({ since, until, maxSilence }: ReviewPeriod): string[] {
    const hours = [...this.#hours.values()].sort((a, b) => a.first - b.first)
    const [oldest] = hours
    if (oldest === undefined || !hours.some(({ first, last }) => last >= since && first <= until + HOUR))
      return ['contains no requests from the review period']
    const between = maxSilence ?? Math.min(24 * HOUR, (until - since) / 10)
    const gaps = oldest.first > since ? [`does not start until ${isoSecond(oldest.first)}`] : []
    let end = oldest.last
    for (const { first, last } of hours.slice(1).filter((hour) => hour.first <= until + HOUR)) {
      if (first > since && first - end >= between)
        gaps.push(`has no records from ${isoSecond(end)} to ${isoSecond(first)}`)
      end = last
    }
    if (until - end > (maxSilence ?? Math.min(HOUR, between))) gaps.push(`ends at ${isoSecond(end)}`)
    return gaps
  }
}
