/**
 * Runs the monitor's checks, once or until stopped. The checks run in three concurrent loops, so that a slow check does
 * not delay the alert for a sealed Vault. Vault's address and the credentials are looked up again in each round.
 *
 * Invariant: `plenum_check_ok` is 0 for a check that fails, hangs or has not run yet. The check's previous samples are
 * kept, so that firing alerts stay active during an outage.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { type Firing, firingOf } from './model/alerts.ts'
import { type CheckName, CHECKS } from './model/checks.ts'
import { metricsText, type Sample, sample, type Checked } from '../../core/health/metrics.ts'
import { lookupSelf } from '../../vault/index.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { silent } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { auditCheck } from './audit.ts'
import { checkBackup, checkCredentials, checkMembers, checkReview } from './authenticated-checks.ts'
import { checkDrift } from './drift.ts'
import { checkRotations } from './rotations.ts'
import { checkSeal, checkSync } from './unauthenticated-checks.ts'
import { checkVerify } from './verify.ts'
import { connect } from '../../core/runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'

/** All durations are in milliseconds. */
export interface MonitorOptions {
  /** The interval between checks of seal status, sync and the audit logs. */
  readonly interval: number
  /** The interval for all checks other than seal status, sync and the audit logs. */
  readonly fullEvery: number
  /** How long a failed lookup counts as recent. */
  readonly window: number
  readonly auditLog?: readonly string[] | undefined
  /** The URL where `plenum sync` listens. If omitted, sync is not checked. */
  readonly syncUrl?: string | undefined
  readonly skip?: readonly CheckName[] | undefined
  readonly signal: AbortSignal
}

const AUTHENTICATED_CHECKS = [
  ['credentials', checkCredentials],
  ['verify', checkVerify],
  ['drift', checkDrift],
  ['rotations', checkRotations],
  ['backup', checkBackup],
  ['review', checkReview],
  ['members', checkMembers],
] as const
const MAX_ROUND_MS = 600_000

export class Monitor {
  #hub: OpenHub
  readonly #options: MonitorOptions
  readonly #staleMs: number
  readonly #audit: ReturnType<typeof auditCheck>
  /** The latest result of each enabled check. `at` is a monotonic timestamp, absent until the first result. */
  readonly #results: Map<CheckName, Checked & { readonly at?: number }>

  constructor(hub: OpenHub, options: MonitorOptions) {
    const { auditLog, window: windowMs, interval, fullEvery, skip = [], syncUrl } = options
    this.#hub = hub
    this.#options = options
    this.#staleMs = Math.max(interval, fullEvery) + MAX_ROUND_MS
    this.#audit = auditCheck({ auditLog, windowMs, silenceMs: this.#staleMs })
    const wanted = CHECKS.filter((name) => !skip.includes(name) && (name !== 'sync' || syncUrl !== undefined))
    this.#results = new Map(wanted.map((name) => [name, { gaps: ['the check has not run yet'] }]))
  }

  /**
   * Runs every check once and returns the firing alerts. The audit logs are checked last, because that check expects to
   * find the other checks' requests in the logs.
   */
  async once(): Promise<Firing[]> {
    await Promise.all([this.#unauthenticatedChecks(), this.#authenticatedChecks()])
    await this.#logs()
    return firingOf(this.#samples())
  }

  /**
   * Runs the checks until the signal aborts. Calls `onRound` after each round, but not before every check has run at
   * least once.
   */
  async run(onRound: (firing: Firing[]) => void): Promise<void> {
    const { interval, fullEvery, signal } = this.#options
    const repeat = async (pause: number, round: () => Promise<void>): Promise<void> => {
      try {
        for (; ; await wait(pause, undefined, { signal })) {
          await round()
          if ([...this.#results.values()].every(({ at }) => at !== undefined)) onRound(firingOf(this.#samples()))
        }
      } catch (error) {
        if (!signal.aborted) throw error
      }
    }
    await Promise.all([
      repeat(interval, () => this.#unauthenticatedChecks()),
      repeat(fullEvery, () => this.#authenticatedChecks()),
      repeat(interval, () => this.#logs()),
    ])
  }

  /** Renders the latest results as Prometheus metrics, without contacting Vault. */
  metrics(): string {
    return metricsText({ hub: this.#hub.hub.name, environment: this.#hub.environment }, this.#samples())
  }

  #samples(): Sample[] {
    return [...this.#results].flatMap(([check, { samples = [], gaps = [], at = Infinity }]) => {
      const notes = performance.now() - at > this.#staleMs ? ['the check is hanging'] : gaps
      return [sample('plenum_check_ok', notes.length === 0, { check }, notes), ...samples]
    })
  }

  async #unauthenticatedChecks(): Promise<void> {
    const { signal, syncUrl } = this.#options
    await this.#runCheck('seal', () => checkSeal(this.#hub, signal))
    if (syncUrl !== undefined) await this.#runCheck('sync', () => checkSync(syncUrl))
  }

  #logs(): Promise<void> {
    return this.#runCheck('audit', () => this.#audit(this.#hub, this.#options.signal))
  }

  async #authenticatedChecks(): Promise<void> {
    await this.#runCheck('hub', () => {
      this.#hub = reopenHub(this.#hub, 'unchecked')
      return { samples: [] }
    })
    const hub = this.#hub
    const { signal } = this.#options
    try {
      const endpoint = await endpointOf(hub)
      await withClient(connect(hub, { as: 'monitor', endpoint }), async (client) => {
        // Log in once before running the checks. Invalid credentials then cause one failed login instead of one per
        // check.
        await lookupSelf(client, signal)
        const session = { ...hub, endpoint, client, signal, observer: silent, mount: hub.hub.vault.mount }
        for (const [name, check] of AUTHENTICATED_CHECKS) await this.#runCheck(name, () => check(session))
      })
    } catch (error) {
      for (const [name] of AUTHENTICATED_CHECKS) this.#fail(name, error)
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
