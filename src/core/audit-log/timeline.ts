/**
 * Finds gaps in the audit logs of a cluster in which only the active node writes a log. Each node's log then covers
 * only the time when that node was active. Pure.
 *
 * Failovers are not logged, and the server reports only when the last one happened. A missing or stale log therefore
 * looks like a period without requests. Two kinds of period count as gaps:
 * - All time before the last failover, if any node's log is missing. An empty log does not count as missing.
 * - A long period without records, unless every log has records both before and after that period.
 */
import { isoSecond } from '../../base/text/time.ts'
import type { AuditRecord } from './record.ts'

/** Describes which nodes of a server write audit logs. */
export interface LogWriters {
  /**
   * True if only the active node writes a log. False if standbys also serve and log reads. Also false if the server did
   * not report which nodes write logs.
   */
  readonly isActiveOnly: boolean
  /** When the current active node took over, in Unix ms, if the server reported it. */
  readonly activeSince?: number | undefined
  /** The number of nodes that the server is known to have. */
  readonly nodes: number
  /** The number of nodes that may have written a log, but whose log was not found. */
  readonly missing: number
}

export interface TimelineGap {
  /** The end of the gap, in Unix ms. Requests before this time may be missing. */
  readonly until: number
  readonly text: string
}

interface Span {
  first: number
  last: number
}

/**
 * Periods without log records are normal up to this length, and are never reported as gaps. The value is twice the
 * polling interval of `plenum monitor`.
 */
const MAX_SILENCE_MS = 600_000

export class Timeline {
  readonly #maxSilence: number
  readonly #logs = new Map<string, Span>()
  /**
   * The times of the first and last record in each time slot. Each slot is `#maxSilence` long. Any longer pause between
   * records crosses a slot boundary, so these two times are enough to find it.
   */
  readonly #slots = new Map<number, Span>()
  #enabledAt = Infinity

  constructor(maxSilence: number = MAX_SILENCE_MS) {
    this.#maxSilence = maxSilence
  }

  /** Adds a record. Records may arrive in any order and more than once. */
  add(log: string, { time, operation, path }: Pick<AuditRecord, 'time' | 'operation' | 'path'>): void {
    extend(this.#logs, log, time)
    extend(this.#slots, Math.floor(time / this.#maxSilence), time)
    if (operation === 'update' && path.startsWith('sys/audit/')) this.#enabledAt = Math.min(this.#enabledAt, time)
  }

  /** Returns the gaps after `since`. During a gap, requests may have gone to a node whose log is missing or stale. */
  gaps({ activeSince, nodes, missing }: LogWriters, since: number): TimelineGap[] {
    const slots = [...this.#slots.values()].sort((a, b) => a.first - b.first)
    const [oldest, newest] = [slots[0], slots.at(-1)]
    if (oldest === undefined || newest === undefined) return []
    const takeover = activeSince ?? Infinity
    // No node can have logged anything before the first audit device was enabled.
    const start = oldest.first === this.#enabledAt ? Math.max(since, oldest.first) : since
    const logs = [...this.#logs.values()]
    const gaps: TimelineGap[] = []
    if (missing > 0 && takeover > start) {
      const when = activeSince === undefined ? '' : ` before ${isoSecond(activeSince)}`
      const text = `the audit logs of ${missing} of the ${nodes} nodes are missing, and those nodes may have been active${when} (for a node that was never active, pass its empty log folder with --audit-log)`
      gaps.push({ until: takeover, text })
    }
    let end = oldest.last
    for (const { first, last } of slots.slice(1)) {
      const isLong = Math.min(first, takeover) - Math.max(end, start) > this.#maxSilence
      const isInEveryLog = logs.length >= nodes && logs.every((log) => log.first <= end && log.last >= first)
      if (isLong && !isInEveryLog) {
        const text = `no requests were logged from ${isoSecond(end)} to ${isoSecond(first)}, so the log of the node that was active then may be missing or out of date`
        gaps.push({ until: first, text })
      }
      end = last
    }
    if (activeSince !== undefined && newest.last < activeSince)
      gaps.push({
        until: Infinity,
        text: `the logs contain no requests since the active node took over at ${isoSecond(activeSince)}`,
      })
    return gaps
  }
}

function extend<Key>(spans: Map<Key, Span>, key: Key, time: number): void {
  const span = spans.get(key)
  if (span === undefined) spans.set(key, { first: time, last: time })
  else if (time > span.last) span.last = time
  else if (time < span.first) span.first = time
}
