/**
 * The state of a running sync, as a health response and as Prometheus metrics: changes made, entries that need
 * attention, the last success and the current outage. Contains no entry names or values.
 */
import { metricText as metric, type Series } from '../../../base/text/exposition.ts'
import { type Outcome, OUTCOME_KINDS, type OutcomeKind, isChange } from './outcome.ts'
import type { SyncEvent } from './run.ts'
import type { Outage } from './outage.ts'

export interface Health {
  /** `starting` until the first sync cycle succeeds. `failing` during an outage, or if the last success is too old. */
  readonly status: 'starting' | 'ok' | 'failing'
  /** Seconds since the last completed sync cycle started. Null until a cycle has completed. */
  readonly lagSeconds: number | null
  readonly lastSuccess: string | null
  readonly conflicts: number
  /** The number of rows and entries that need attention. */
  readonly problems: number
  readonly trouble: Outage | null
}

export class SyncStatus {
  readonly #now: () => number
  /** The status becomes `failing` if no sync cycle has succeeded for this many ms. */
  readonly #tooOldMs: number
  readonly #outcomes: () => Iterable<readonly [string, Outcome]>
  readonly #done = new Map<OutcomeKind, number>()
  readonly #errors = new Map<string, number>()
  readonly #passes = { changes: 0, full: 0 }
  #lastSuccess: number | undefined
  #lastPassMs = 0
  #findings = 0
  #trouble: Outage | undefined

  /** `now` returns the time in Unix ms. `outcomes` returns the latest outcome of every entry. */
  constructor(now: () => number, intervalMs: number, outcomes: () => Iterable<readonly [string, Outcome]>) {
    this.#now = now
    this.#tooOldMs = Math.max(3 * intervalMs, 60_000)
    this.#outcomes = outcomes
  }

  note(event: SyncEvent): void {
    switch (event.kind) {
      case 'object': {
        const { outcome } = event
        if (isChange(outcome)) add(this.#done, outcome.kind)
        if (outcome.kind === 'failed') add(this.#errors, outcome.code)
        return
      }
      case 'pass':
        this.#passes[event.result.kind] += 1
        this.#lastSuccess = this.#now() - event.durationMs
        this.#lastPassMs = event.durationMs
        this.#findings = event.result.findings?.length ?? this.#findings
        this.#trouble = undefined
        return
      case 'trouble':
        this.#trouble = event.trouble
        add(this.#errors, event.trouble.code)
        return
      case 'finding':
      case 'recovered':
        return
    }
  }

  health(): Health {
    const counts = this.#counts()
    const age = this.#lastSuccess === undefined ? undefined : this.#now() - this.#lastSuccess
    const isOld = age !== undefined && age > this.#tooOldMs + this.#lastPassMs
    return {
      status: this.#trouble !== undefined || isOld ? 'failing' : age === undefined ? 'starting' : 'ok',
      lagSeconds: age === undefined ? null : age / 1000,
      lastSuccess: this.#lastSuccess === undefined ? null : new Date(this.#lastSuccess).toISOString(),
      conflicts: counts.conflict,
      problems: counts.conflict + counts.failed + this.#findings,
      trouble: this.#trouble ?? null,
    }
  }

  /** Returns the metrics in the Prometheus text exposition format 0.0.4. */
  metrics(): string {
    const { lagSeconds, status } = this.health()
    const counts = this.#counts()
    const success = this.#lastSuccess
    return [
      metric('plenum_sync_up', 'gauge', "1 if both Airflow's database and Vault are reachable", [
        [{}, status === 'failing' ? 0 : 1],
      ]),
      metric('plenum_sync_last_success_timestamp_seconds', 'gauge', 'start time of the last completed sync cycle', [
        [{}, success === undefined ? 0 : success / 1000],
      ]),
      metric('plenum_sync_lag_seconds', 'gauge', 'seconds since the start of the last completed sync cycle', [
        [{}, lagSeconds ?? Number.NaN],
      ]),
      metric('plenum_sync_last_pass_seconds', 'gauge', 'duration of the last sync cycle', [
        [{}, this.#lastPassMs / 1000],
      ]),
      metric(
        'plenum_sync_objects',
        'gauge',
        'number of entries, by latest outcome',
        OUTCOME_KINDS.map((kind) => [{ outcome: kind }, counts[kind]]),
      ),
      metric(
        'plenum_sync_conflicts',
        'gauge',
        'number of entries with an unresolved conflict between Airflow and Vault',
        [[{}, counts.conflict]],
      ),
      metric('plenum_sync_findings', 'gauge', 'rows that cannot be read or synced', [[{}, this.#findings]]),
      metric('plenum_sync_passes_total', 'counter', 'number of completed sync cycles', [
        [{ kind: 'changes' }, this.#passes.changes],
        [{ kind: 'full' }, this.#passes.full],
      ]),
      metric(
        'plenum_sync_changes_total',
        'counter',
        'number of changes written, by kind',
        labelled('kind', this.#done),
      ),
      metric(
        'plenum_sync_errors_total',
        'counter',
        'number of failures, by error code',
        labelled('code', this.#errors),
      ),
    ].join('')
  }

  #counts(): Record<OutcomeKind, number> {
    const counts = Object.fromEntries(OUTCOME_KINDS.map((kind) => [kind, 0])) as Record<OutcomeKind, number>
    for (const [, { kind }] of this.#outcomes()) counts[kind] += 1
    return counts
  }
}

function add<K>(counts: Map<K, number>, key: K): void {
  counts.set(key, (counts.get(key) ?? 0) + 1)
}

function labelled(name: string, counts: ReadonlyMap<string, number>): Series[] {
  return [...counts].map(([value, count]) => [{ [name]: value }, count])
}
