/**
 * Runs the monitor's checks, once or until stopped. The checks run in concurrent loops, so that a slow check does
 * not delay the alert for a sealed Vault. Vault's address and the credentials are looked up again in each round.
 *
 * Invariant: `plenum_check_ok` is 0 for a check that fails, hangs or has not run yet. The check's previous samples are
 * kept, so that firing alerts stay active during an outage.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { type Firing, firingOf } from './model/alerts.ts'
import { MONITOR_CHECKS, type MonitorCheck as CheckName } from '../../hub/formats/monitor-checks.ts'
import { metricsText, type Sample, sample, type Checked } from '../../core/health/metrics.ts'
import { lookupSelf } from '../../vault/index.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { silent } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { auditCheck } from './audit.ts'
import { connect } from '../../core/runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'
import type { Session } from '../../core/entries/find.ts'
import { type CheckName as HealthCheck, measure, type Outcomes, resultsOf } from '../../core/health/checks.ts'
import { notChecked, type Outcome, problem } from '../../core/health/outcome.ts'
import { checkServer } from '../../core/health/server.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { ifDenied } from '../../core/health/denied.ts'
import { readWriters } from '../../core/lease/lease.ts'
import { readAppliedHub } from '../../core/apply/applied-hub.ts'
import { isServiceCopy } from '../../core/runtime/service-copy.ts'
import { countProblems, GROUPS } from './model/groups.ts'
import { HOSTS_EVIDENCE } from '../../core/health/host-findings.ts'
import type { StatusSection } from '../../hub/formats/status-format.ts'
import { sectionsOf } from './model/sections.ts'
import { checkReview } from './review-check.ts'
import { diskCheck } from './own-disks.ts'

/** All durations are in milliseconds. */
export interface MonitorOptions {
  /** The interval between checks of seal status and the audit logs. */
  readonly interval: number
  /** The interval for all checks other than seal status and the audit logs. */
  readonly fullEvery: number
  /** How long a failed lookup counts as recent. */
  readonly window: number
  readonly auditLog?: readonly string[] | undefined
  readonly skip?: readonly CheckName[] | undefined
  readonly signal: AbortSignal
}

/** The checks that have the same name in `core/health`. */
const SHARED = ['credentials', 'drift', 'rotations', 'backup', 'members', 'maintenance'] as const
const MAX_ROUND_MS = 600_000
const APPLY_MS = 120_000

export class Monitor {
  #hub: OpenHub
  readonly #options: MonitorOptions
  readonly #staleMs: number
  readonly #audit: ReturnType<typeof auditCheck>
  /** The latest result of each enabled check. `at` is a monotonic timestamp, absent until the first result. */
  readonly #results: Map<CheckName, Checked & { readonly at?: number }>
  readonly #measureDisks = diskCheck()
  #reportedDisks: readonly Sample[] = []
  readonly #watched = new Set<string>()
  #outcomes: ReadonlyMap<HealthCheck, Outcome> = new Map()

  constructor(hub: OpenHub, options: MonitorOptions) {
    const { auditLog, window: windowMs, interval, fullEvery, skip = [] } = options
    this.#hub = hub
    this.#options = options
    this.#staleMs = Math.max(interval, fullEvery) + MAX_ROUND_MS
    this.#audit = auditCheck({ auditLog, windowMs, silenceMs: this.#staleMs })
    const unused = [...skip, ...(hub.target.maintenance === undefined ? ['maintenance', 'disks'] : [])]
    const wanted = MONITOR_CHECKS.filter((name) => !unused.includes(name))
    this.#results = new Map(wanted.map((name) => [name, { gaps: ['the check has not run yet'] }]))
  }

  /**
   * Runs every check once and returns the firing alerts. The audit logs are checked last, because that check expects to
   * find the other checks' requests in the logs.
   */
  async once(): Promise<Firing[]> {
    await Promise.all([this.#seal(), this.#authenticatedChecks()])
    await this.#disks()
    await this.#logs()
    return firingOf(this.#samples())
  }

  /**
   * Runs the checks until the signal aborts. Calls `onRound` after each round, but not before every check has run at
   * least once.
   */
  async run(onRound: (firing: Firing[]) => void | Promise<void>): Promise<void> {
    const { interval, fullEvery, signal } = this.#options
    const repeat = async (pause: number, round: () => Promise<void>): Promise<void> => {
      try {
        for (; ; await wait(pause, undefined, { signal })) {
          await round()
          if ([...this.#results.values()].every(({ at }) => at !== undefined)) await onRound(firingOf(this.#samples()))
        }
      } catch (error) {
        if (!signal.aborted) throw error
      }
    }
    await Promise.all([
      repeat(interval, () => this.#seal()),
      repeat(fullEvery, () => this.#authenticatedChecks()),
      repeat(interval, () => this.#logs()),
      repeat(interval, () => this.#disks()),
    ])
  }

  /** Renders the latest results as Prometheus metrics, without contacting Vault. */
  metrics(): string {
    return metricsText({ hub: this.#hub.hub.name, environment: this.#hub.environment }, this.#samples())
  }

  /** Returns the latest result of every health check, including those that were not checked and raise no alert. */
  checks(): CheckResult[] {
    const outcomes = new Map(this.#outcomes)
    for (const name of ['seal', 'review', 'audit'] as const) {
      if (!this.#results.has(name)) continue
      const { samples = [], gaps = [] } = this.#results.get(name) ?? {}
      const findings = [
        ...firingOf(samples).map(({ summary }) => problem(summary)),
        ...gaps.map((gap) => notChecked(gap)),
      ]
      outcomes.set(name === 'seal' ? 'server' : name, { findings })
    }
    // The lookups of `role-logins` cover these.
    return resultsOf(outcomes, outcomes.has('role-logins') ? ['login', 'entries', 'values'] : [])
  }

  /** Returns the Airflow section for the web UI, which cannot read the hosts' reports. Empty if there are no hosts. */
  hostSections(): StatusSection[] {
    const hasHosts = this.#outcomes.get('airflow')?.findings.some(({ evidence }) => evidence === HOSTS_EVIDENCE)
    return hasHosts ? sectionsOf(this.#outcomes, Date.now()).filter(({ name }) => name === 'airflow') : []
  }

  #samples(): Sample[] {
    return [...this.#results].flatMap(([check, { samples = [], gaps = [], at = Infinity }]) => {
      const notes = performance.now() - at > this.#staleMs ? ['the check is hanging'] : gaps
      return [sample('plenum_check_ok', notes.length === 0, { check }, notes), ...samples]
    })
  }

  #seal(): Promise<void> {
    return this.#runCheck('seal', () => checkServer(this.#hub, this.#options.signal))
  }

  #disks(): Promise<void> {
    return this.#runCheck('disks', () => this.#measureDisks(this.#hub, this.#reportedDisks, this.#options.signal))
  }

  #logs(): Promise<void> {
    return this.#runCheck('audit', () => this.#audit(this.#hub, this.#options.signal))
  }

  async #authenticatedChecks(): Promise<void> {
    const isCopy = isServiceCopy(this.#hub)
    if (!isCopy) await this.#reload(async (open) => open.hub)
    const hub = this.#hub
    const { signal } = this.#options
    try {
      const endpoint = await endpointOf(hub)
      await withClient(connect(hub, { as: 'monitor', endpoint }), async (client) => {
        // Log in once before running the checks. Invalid credentials then cause one failed login instead of one per
        // check.
        await lookupSelf(client, signal)
        const session = { ...hub, endpoint, client, signal, observer: silent, mount: hub.hub.vault.mount }
        await this.#healthChecks(session)
        await this.#runCheck('review', () => checkReview(session))
      })
    } catch (error) {
      for (const name of [...SHARED, 'verify', 'airflow', 'review'] as const) this.#fail(name, error)
      if (isCopy) this.#fail('hub', error)
      const findings = describeFailure(error).problems.map(({ message, hint }) => notChecked(message, hint))
      this.#outcomes = new Map(this.#selected().map((name) => [name, { findings }]))
    }
  }

  /** After a failure, the checks go on with the last hub that loaded. */
  #reload(complete: (open: OpenHub) => Promise<OpenHub['hub']>): Promise<void> {
    return this.#runCheck('hub', async () => {
      const open = reopenHub(this.#hub, 'unchecked')
      this.#hub = { ...open, hub: await complete(open) }
      return { samples: [] }
    })
  }

  /** The service's copy of the hub has none of the credentials of Airflow and the projects. */
  #selected(): HealthCheck[] {
    return [
      ...[...SHARED, 'disks' as const].filter((name) => this.#results.has(name)),
      ...GROUPS.flatMap(({ name, checks }) => (this.#results.has(name) ? checks : [])),
    ].filter((name) => !isServiceCopy(this.#hub) || (name !== 'role-logins' && name !== 'role-files'))
  }

  async #measure(session: Session): Promise<Outcomes> {
    const run = () => measure({ ...session, ...this.#hub }, { checks: this.#selected(), watched: this.#watched })
    if (!isServiceCopy(session)) return run()
    const learn = () => this.#reload(({ hub }) => readAppliedHub({ ...session, hub }))
    const first = await learn().then(run)
    if (!first.get('drift')?.samples?.some(({ value }) => value > 0)) return first
    // An apply changes the entries before the catalogs, so drift counts only if it outlasts a running one.
    await waitUntil(
      { waitMs: APPLY_MS, intervalMs: 1000, signal: session.signal },
      async () => !(await readWriters(session, undefined).catch(ifDenied))?.length,
    )
    return learn().then(run)
  }

  async #healthChecks(session: Session): Promise<void> {
    this.#outcomes = await this.#measure(session)
    this.#reportedDisks = this.#outcomes.get('disks')?.samples ?? this.#reportedDisks
    for (const name of SHARED) {
      const { failure, samples = [], gaps = [] } = this.#outcomes.get(name) ?? {}
      if (failure === undefined) this.#saveResult(name, { samples, gaps })
      else this.#fail(name, failure.error)
    }
    for (const { name, metric, checks } of GROUPS) {
      const parts = checks.flatMap((one) => this.#outcomes.get(one) ?? [])
      const finished = parts.filter(({ failure }) => failure === undefined)
      const counted = countProblems(metric, this.#hub.hub, finished, Date.now())
      // An incomplete round can raise an alert, but not resolve one.
      if (finished.length === parts.length || counted.samples?.some(({ value }) => value > 0))
        this.#saveResult(name, counted)
      for (const { failure } of parts) if (failure !== undefined) this.#fail(name, failure.error)
    }
  }

  async #runCheck(name: CheckName, check: () => Checked | Promise<Checked>): Promise<void> {
    if (!this.#results.has(name)) return
    try {
      this.#saveResult(name, await check())
    } catch (error) {
      this.#fail(name, error)
    }
  }

  #fail(name: CheckName, error: unknown): void {
    this.#options.signal.throwIfAborted()
    const gaps = describeFailure(error).problems.flatMap(({ message, hint }) => [message, hint ?? []].flat())
    this.#saveResult(name, { gaps })
  }

  #saveResult(name: CheckName, checked: Checked): void {
    const before = this.#results.get(name)
    if (before !== undefined) this.#results.set(name, { ...before, gaps: [], ...checked, at: performance.now() })
  }
}
