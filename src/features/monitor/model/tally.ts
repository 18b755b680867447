/**
 * Keeps the failed lookups and logins that have not ended. Records may arrive in any order and more than once. Pure.
 *
 * Invariant: time alone never ends the failure of a declared entry. Any other failure also ends with the window, because
 * nothing else shows that a client has stopped asking.
 */
import type { AuditRecord } from '../../../core/audit-log/index.ts'
import { type Sample, sample } from '../../../core/health/metrics.ts'
import type { Hub } from '../../../hub/index.ts'
import type { Observation } from './lookups.ts'

/** Initial samples, so that a healthy hub reports zeros instead of missing series. */
const ZEROS = [
  sample('plenum_lookups_total', 0, { project: '', outcome: 'ok' }),
  sample('plenum_recent_lookup_failures', 0, { project: '', reason: 'failed' }),
  sample('plenum_recent_fallbacks', 0, { project: '', kind: 'connection' }),
  sample('plenum_recent_login_failures', 0),
]
/** Beyond this number, only declared entries are told apart. */
const MAX_FAILURES = 1000
const MAX_NOTES = 10
/** Running tasks may ask for an entry for this long after its removal. */
const REMOVAL_GRACE_MS = 120_000

export class Tally {
  readonly #totals = new Map<string, Sample>()
  /** The newest record of each failure. */
  readonly #failures = new Map<string, { readonly record: AuditRecord; readonly isRelapse: boolean }>()
  /** When each fact was last seen. */
  readonly #facts = new Map<string, number>()

  add(record: AuditRecord, { facts = [], failure }: Observation): void {
    for (const fact of facts) this.#facts.set(fact, Math.max(record.time, this.#facts.get(fact) ?? 0))
    if (failure === undefined) return
    const hasRoom = failure.of === 'declared' || this.#failures.size < MAX_FAILURES
    const key = hasRoom ? failure.key : failure.samples.map(seriesOf).join()
    const last = this.#failures.get(key)
    if (last !== undefined && last.record.time >= record.time) return
    // Clients behind one proxy look alike, so a success between two rejections may have been another client's.
    const endedAt = failure.of === 'login' ? this.#lastOf(failure.endedBy) : 0
    const isRelapse = last !== undefined && (last.isRelapse || (last.record.time < endedAt && endedAt <= record.time))
    this.#failures.set(key, { record, isRelapse })
  }

  addTotals(totals: Iterable<Sample>): void {
    for (const one of totals) addTo(this.#totals, one)
  }

  /** Judges every failure again, because the hub may have changed. */
  samples(hub: Hub, classify: (record: AuditRecord) => Observation, since: number, now: number): Sample[] {
    for (const { kind, id } of hub.entries) this.#facts.set(`declared ${kind}:${id}`, now + REMOVAL_GRACE_MS)
    const sums = new Map<string, Sample>()
    for (const one of [...ZEROS, ...this.#totals.values()]) addTo(sums, one)
    for (const [key, { record, isRelapse }] of this.#failures) {
      const { failure } = classify(record)
      const isOpen = failure !== undefined && (isRelapse || this.#lastOf(failure.endedBy) <= record.time)
      if (record.time < since && !(isOpen && failure.of === 'declared')) this.#failures.delete(key)
      else if (isOpen) for (const one of failure.samples) addTo(sums, one)
    }
    for (const [fact, time] of this.#facts) if (time < since) this.#facts.delete(fact)
    return [...sums.values()]
  }

  #lastOf(facts: readonly string[]): number {
    return Math.max(...facts.map((fact) => this.#facts.get(fact) ?? 0))
  }
}

const seriesOf = ({ metric, labels }: Sample): string => [metric, ...Object.values(labels)].join(' ')

export function addTo(sums: Map<string, Sample>, one: Sample): void {
  const { value = 0, notes = [] } = sums.get(seriesOf(one)) ?? {}
  const all = [...new Set([...notes, ...one.notes])]
  sums.set(seriesOf(one), { ...one, value: value + one.value, notes: all.slice(-MAX_NOTES) })
}
