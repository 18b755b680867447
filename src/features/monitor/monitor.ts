/**
 * Makes the checks, once or until it is stopped. They run in three rounds beside each other, so that a long verification
 * or a large log does not delay the news of a seal. Each round finds Vault and its credentials anew.
 *
 * Invariant: a check that fails, hangs or has not run yet has `plenum_check_ok` 0. It keeps its last samples, so that an
 * outage resolves no alert.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { type Firing, firingOf } from './model/alerts.ts'
import { type CheckName, CHECKS } from './model/checks.ts'
import { metricsText, type Sample, sample, type Checked } from './model/metrics.ts'
import { lookupSelf } from '../../vault/index.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { silent } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { auditCheck } from './audit.ts'
import { checkBackup, checkCredentials, checkMembers, checkReview } from './inside.ts'
import { checkDrift } from './drift.ts'
import { checkRotations } from './rotations.ts'
import { checkSeal, checkSync } from './outside.ts'
import { checkVerify } from './verify.ts'
import { connect } from '../../core/runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'

/** Times are milliseconds. */
export interface MonitorOptions {
  /** The pause between two looks at seals, sync and the audit logs. */
  readonly interval: number
  /** The pause between two rounds of the other checks. */
  readonly fullEvery: number
  /** How long a failed look-up counts as recent. */
  readonly window: number
  readonly auditLog?: readonly string[] | undefined
  /** Where `plenum sync` listens. Default: the hub has none. */
  readonly syncUrl?: string | undefined
  readonly skip?: readonly CheckName[] | undefined
  readonly signal: AbortSignal
}

const INSIDE = [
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
  /** Has no skipped check. `at` is of the monotonic clock, and absent before the first result. */
  readonly #results: Map<CheckName, Checked & { readonly at?: number }>

  constructor(hub: OpenHub, options: MonitorOptions) {
    const { auditLog, window: windowMs, interval, fullEvery, skip = [], syncUrl } = options
    this.#hub = hub
    this.#options = options
    this.#staleMs = Math.max(interval, fullEvery) + MAX_ROUND_MS
    this.#audit = auditCheck({ auditLog, windowMs, silenceMs: this.#staleMs })
    const wanted = CHECKS.filter((name) => !skip.includes(name) && (name !== 'sync' || syncUrl !== undefined))
    this.#results = new Map(wanted.map((name) => [name, { gaps: ['it has not run yet'] }]))
  }

  /** The logs come last, because they must show the requests of the other checks. */
  async once(): Promise<Firing[]> {
    await Promise.all([this.#outside(), this.#inside()])
    await this.#logs()
    return firingOf(this.#samples())
  }

  /** Resolves when the signal aborts. `onRound` is called once every check has run, and after each round from then on. */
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
      repeat(interval, () => this.#outside()),
      repeat(fullEvery, () => this.#inside()),
      repeat(interval, () => this.#logs()),
    ])
  }

  /** Asks Vault nothing. */
  metrics(): string {
    return metricsText({ hub: this.#hub.hub.name, environment: this.#hub.environment }, this.#samples())
  }

  #samples(): Sample[] {
    return [...this.#results].flatMap(([check, { samples = [], gaps = [], at = Infinity }]) => {
      const notes = performance.now() - at > this.#staleMs ? ['it hangs'] : gaps
      return [sample('plenum_check_ok', notes.length === 0, { check }, notes), ...samples]
    })
  }

  async #outside(): Promise<void> {
    const { signal, syncUrl } = this.#options
    await this.#make('seal', () => checkSeal(this.#hub, signal))
    if (syncUrl !== undefined) await this.#make('sync', () => checkSync(syncUrl))
  }

  #logs(): Promise<void> {
    return this.#make('audit', () => this.#audit(this.#hub, this.#options.signal))
  }

  async #inside(): Promise<void> {
    await this.#make('hub', () => {
      this.#hub = reopenHub(this.#hub, 'unchecked')
      return { samples: [] }
    })
    const hub = this.#hub
    const { signal } = this.#options
    try {
      const endpoint = await endpointOf(hub)
      await withClient(connect(hub, { as: 'monitor', endpoint }), async (client) => {
        // A login that is refused is then tried once, and not once for each check.
        await lookupSelf(client, signal)
        const session = { ...hub, endpoint, client, signal, observer: silent, mount: hub.hub.vault.mount }
        for (const [name, check] of INSIDE) await this.#make(name, () => check(session))
      })
    } catch (error) {
      for (const [name] of INSIDE) this.#fail(name, error)
    }
  }

  async #make(name: CheckName, check: () => Checked | Promise<Checked>): Promise<void> {
    if (!this.#results.has(name)) return
    try {
      this.#keep(name, await check())
    } catch (error) {
      this.#fail(name, error)
    }
  }

  #fail(name: CheckName, error: unknown): void {
    this.#options.signal.throwIfAborted()
    const gaps = describeFailure(error).problems.flatMap(({ message, hint }) => [message, hint ?? []].flat())
    this.#keep(name, { gaps })
  }

  #keep(name: CheckName, checked: Checked): void {
    const before = this.#results.get(name)
    if (before !== undefined) this.#results.set(name, { ...before, gaps: [], ...checked, at: performance.now() })
  }
}
