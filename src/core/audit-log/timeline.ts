/**
 * Judges the logs of a server on which only the active node writes one. Together they must cover a period; no single
 * log has to. Pure.
 *
 * A failover leaves no record, so a missing or stale log looks like a time without requests. The server says only since
 * when its present node is active. Before that, every node needs a log, if only an empty one, and a silence is trusted
 * only if it is short or every log continues after it.
 */
import { isoSecond } from '../../base/text/time.ts'
import type { AuditRecord } from './record.ts'

/** Which nodes of a server write audit logs. */
export interface LogWriters {
  /** False if standbys serve reads and log them, or if the server did not say. */
  readonly isActiveOnly: boolean
  /** Unix ms. When the present active node took over, if it said so. */
  readonly activeSince?: number | undefined
  /** How many nodes the server is known to have. */
  readonly nodes: number
  /** How many of them have no log here, and are not known to have written none. */
  readonly missing: number
}

export interface TimelineGap {
  /** Unix ms. Requests may be missing up to this time. */
  readonly until: number
  readonly text: string
}

interface Span {
  first: number
  last: number
}

/** Twice the time between two rounds of the monitor. */
const MAX_SILENCE_MS = 600_000

export class Timeline {
  readonly #maxSilence: number
  readonly #logs = new Map<string, Span>()
  /** A slot is as long as the longest trusted silence, so none can hide inside one. */
  readonly #slots = new Map<number, Span>()
  #enabledAt = Infinity

  constructor(maxSilence: number = MAX_SILENCE_MS) {
    this.#maxSilence = maxSilence
  }

  /** Records may come in any order, and more than once. */
  add(log: string, { time, operation, path }: Pick<AuditRecord, 'time' | 'operation' | 'path'>): void {
    extend(this.#logs, log, time)
    extend(this.#slots, Math.floor(time / this.#maxSilence), time)
    if (operation === 'update' && path.startsWith('sys/audit/')) this.#enabledAt = Math.min(this.#enabledAt, time)
  }

  /** The times after `since` in which a node may have been active whose log is missing or stale. */
  gaps({ activeSince, nodes, missing }: LogWriters, since: number): TimelineGap[] {
    const slots = [...this.#slots.values()].sort((a, b) => a.first - b.first)
    const [oldest, newest] = [slots[0], slots.at(-1)]
    if (oldest === undefined || newest === undefined) return []
    const takeover = activeSince ?? Infinity
    // No node has logged anything before the first audit device was enabled.
    const start = oldest.first === this.#enabledAt ? Math.max(since, oldest.first) : since
    const logs = [...this.#logs.values()]
    const gaps: TimelineGap[] = []
    if (missing > 0 && takeover > start) {
      const when = activeSince === undefined ? '' : ` before ${isoSecond(activeSince)}`
      const text = `no log of ${missing} of the ${nodes} nodes, which may have been active${when} (if a node never was, pass its empty log folder as --audit-log)`
      gaps.push({ until: takeover, text })
    }
    let end = oldest.last
    for (const { first, last } of slots.slice(1)) {
      const isLong = Math.min(first, takeover) - Math.max(end, start) > this.#maxSilence
      const isInEveryLog = logs.length >= nodes && logs.every((log) => log.first <= end && log.last >= first)
      if (isLong && !isInEveryLog) {
        const text = `no log has a request from ${isoSecond(end)} to ${isoSecond(first)}, when a node with a missing or stale log may have been active`
        gaps.push({ until: first, text })
      }
      end = last
    }
    if (activeSince !== undefined && newest.last < activeSince)
      gaps.push({
        until: Infinity,
        text: `no log has a request since the active node took over at ${isoSecond(activeSince)}`,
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
