/**
 * Counts Airflow's lookups in audit records. Pure.
 *
 * Airflow ignores any Vault failure and falls back to its environment variables and database. Every lookup that gets no
 * value from Vault therefore counts as a possible fallback. Such a lookup normally counts as a failure too. A "not
 * found" result, however, is a failure only if plenum.yaml declares the entry.
 */
import type { AuditRecord } from '../../../core/audit-log/index.ts'
import {
  lookupFoldersOf,
  type Hub,
  type HubAccess,
  isMeantFor,
  OBJECT_KINDS,
  locationOfRole,
  projectOfRole,
  readersOf,
} from '../../../hub/index.ts'
import { NONEXISTENT_ENTRY } from '../../../core/verify/checks.ts'
import { type Sample, sample } from '../../../core/health/metrics.ts'

/** Returns a function that maps an audit record to the metric samples that it increments. */
export function createLookupClassifier(hub: Hub, access: HubAccess): (record: AuditRecord) => Sample[] {
  const readers = readersOf(access)
  const logins = new Set(readers.map((role) => `auth/${locationOfRole(role).mount}/login`))
  const declared = new Map(hub.entries.map((entry) => [`${entry.kind}:${entry.id}`, entry]))
  const folders = new Map(
    readers.map((role) => [
      role.name,
      OBJECT_KINDS.flatMap((kind) =>
        lookupFoldersOf(hub, role.purpose, kind).map((folder, index, all) => ({
          kind,
          purpose: role.purpose,
          team: projectOfRole(role),
          start: `${hub.vault.mount}/data/${folder}/`,
          isLast: index === all.length - 1,
        })),
      ),
    ]),
  )
  return ({ who, path, operation, outcome, isProbe }) => {
    if (isProbe === true) return []
    if (logins.has(path) && outcome !== 'ok')
      return [sample('plenum_recent_login_failures', 1, {}, [`most recent attempt from ${who.address}`])]
    if (operation !== 'read') return []
    const folder = who.policies.flatMap((name) => folders.get(name) ?? []).find(({ start }) => path.startsWith(start))
    // Ignore a miss in a team's folder, because Airflow tries the shared folder next.
    if (folder === undefined || (outcome === 'empty' && !folder.isLast)) return []
    const { kind, team, start, purpose } = folder
    const id = path.slice(start.length)
    if (id === NONEXISTENT_ENTRY) return []
    const entry = declared.get(`${kind}:${id}`)
    // If a team looks up another team's entry and finds nothing, team isolation is working as intended. `plenum verify`
    // also makes such lookups.
    if (outcome === 'empty' && entry !== undefined && !isMeantFor(purpose, entry)) return []
    const owner = entry?.project
    const project = team ?? owner ?? ''
    const reason = outcome !== 'empty' ? outcome : owner === undefined ? 'undeclared' : 'missing'
    const total = sample('plenum_lookups_total', 1, { project, outcome: reason })
    if (reason === 'ok') return [total]
    const notes = [`most recent: ${kind} ${id.slice(0, 250)}`]
    const failed =
      reason === 'undeclared' ? [] : [sample('plenum_recent_lookup_failures', 1, { project, reason }, notes)]
    return [total, sample('plenum_recent_fallbacks', 1, { project, kind }, notes), ...failed]
  }
}

/** Initial samples, so that a healthy hub reports zeros instead of missing series. */
const ZEROS = [
  sample('plenum_lookups_total', 0, { project: '', outcome: 'ok' }),
  sample('plenum_recent_lookup_failures', 0, { project: '', reason: 'failed' }),
  sample('plenum_recent_fallbacks', 0, { project: '', kind: 'connection' }),
  sample('plenum_recent_login_failures', 0),
]
const SLICES = 60

/**
 * Totals the metric samples. Counters grow forever, while gauges cover only a sliding time window. The window is
 * divided into a fixed number of time slices, so memory use does not grow with traffic.
 */
export class Tally {
  readonly #windowMs: number
  /** The samples of each time slice, keyed by the time at which the slice leaves the sliding window. */
  readonly #slices = new Map<number, Map<string, Sample>>()

  constructor(windowMs: number) {
    this.#windowMs = windowMs
  }

  add(one: Sample, time: number): void {
    const step = this.#windowMs / SLICES
    addTo(this.#slice(one.metric.endsWith('_total') ? Infinity : Math.ceil(time / step) * step + this.#windowMs), one)
  }

  absorb(other: Tally): void {
    for (const [until, slice] of other.#slices) for (const one of slice.values()) addTo(this.#slice(until), one)
  }

  samples(now: number): Sample[] {
    const sums = new Map<string, Sample>()
    for (const one of ZEROS) addTo(sums, one)
    for (const [until, slice] of this.#slices) {
      if (until < now) this.#slices.delete(until)
      else for (const one of slice.values()) addTo(sums, one)
    }
    return [...sums.values()]
  }

  #slice(until: number): Map<string, Sample> {
    const slice = this.#slices.get(until) ?? new Map<string, Sample>()
    this.#slices.set(until, slice)
    return slice
  }
}

function addTo(sums: Map<string, Sample>, one: Sample): void {
  const key = [one.metric, ...Object.values(one.labels)].join(' ')
  sums.set(key, { ...one, value: one.value + (sums.get(key)?.value ?? 0) })
}
