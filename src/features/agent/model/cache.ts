/**
 * Keeps Vault's last answer for each path and version, and decides when to ask again. It has no timer, file or socket.
 *
 * Invariants:
 * - Each kept answer is asked for again after `refreshMs`, also if no client wants it. So a revocation is known before an
 *   outage that begins later than that.
 * - An answer that was replaced has left the store before a client sees its successor.
 * - While Vault is away, clients cause no request to it. Only `tick` sends one probe a step.
 */
import { mapBounded } from '../../../base/concurrency/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'

export interface VaultResponse {
  readonly status: number
  readonly text: Sensitive<string>
  /** Changes when the content does. The text has a new request id each time. */
  readonly digest: string
}

/** `shut-out`: Vault refuses the login. */
export interface UpstreamFailure {
  readonly trouble: 'away' | 'shut-out'
  readonly why: string
}

export interface Upstream {
  /** `isIdleMiss`: Vault had nothing there, and no client has asked since. */
  read(key: string, isIdleMiss?: boolean): Promise<VaultResponse | UpstreamFailure>
  probe(): Promise<UpstreamFailure | undefined>
}

export interface Kept extends VaultResponse {
  /** The encoded path below `/v1/`, with `?version=` if one was asked for. */
  readonly key: string
  readonly confirmedAt: number
  readonly wantedAt: number
}

export type KeeperEvent =
  | { readonly kind: UpstreamFailure['trouble']; readonly why: string }
  | { readonly kind: 'back' }
  | { readonly kind: 'stale'; readonly key: string; readonly ageMs: number }
  | { readonly kind: 'lacking'; readonly key: string }

export interface KeeperOptions {
  readonly upstream: Upstream
  readonly refreshMs: number
  readonly outageMs: number
  readonly kept: readonly Kept[]
  /** Milliseconds on a clock that nobody sets. */
  readonly now: () => number
  readonly random: () => number
  readonly save: (kept: readonly Kept[]) => void
  readonly tell: (event: KeeperEvent) => void
}

export type CacheResult =
  | { readonly said: VaultResponse; readonly ageMs: number; readonly isStale: boolean }
  | UpstreamFailure['trouble']

type Held = Omit<Kept, 'wantedAt'> & { wantedAt: number; triedAt: number }

/** Long enough for a monthly DAG. */
const UNWANTED_MS = 35 * 86_400_000
const MAX_KEPT = 10_000
const MAX_STEP_MS = 30_000
const AT_ONCE = 4

export class Keeper {
  readonly #options: KeeperOptions
  readonly #held: Map<string, Held>
  readonly #asking = new Map<string, Promise<VaultResponse | undefined>>()
  /** What the log has said of each key in this outage. */
  readonly #told = new Set<string>()
  #trouble: UpstreamFailure['trouble'] | undefined
  #steps = 0
  #probeAt = 0
  #saveAt = -Infinity

  constructor(options: KeeperOptions) {
    this.#options = options
    this.#held = new Map(options.kept.map((one) => [one.key, { ...one, triedAt: -Infinity }]))
  }

  get state(): { readonly vault: UpstreamFailure['trouble'] | 'there'; readonly kept: number } {
    return { vault: this.#trouble ?? 'there', kept: this.#held.size }
  }

  async read(key: string): Promise<CacheResult> {
    const { now, refreshMs, outageMs } = this.#options
    let time = now()
    let held = this.#held.get(key)
    if (held !== undefined) held.wantedAt = time
    if (this.#trouble === undefined && (held === undefined || time - held.confirmedAt >= refreshMs)) {
      const said = await this.#ask(key)
      if (said !== undefined) return { said, ageMs: 0, isStale: false }
      time = now()
      held = this.#held.get(key)
    }
    if (this.#trouble === 'shut-out') return 'shut-out'
    if (held === undefined || time - held.confirmedAt > outageMs) {
      this.#reportOnce({ kind: 'lacking', key })
      return 'away'
    }
    const ageMs = time - held.confirmedAt
    const isStale = this.#trouble !== undefined || ageMs >= refreshMs
    if (isStale) this.#reportOnce({ kind: 'stale', key, ageMs })
    return { said: held, ageMs, isStale }
  }

  /** Finds out whether Vault is there and admits the role. */
  async probe(): Promise<void> {
    const trouble = await this.#options.upstream.probe()
    if (trouble !== undefined) return this.#backOff(trouble)
    if (this.#trouble !== undefined) this.#options.tell({ kind: 'back' })
    this.#trouble = undefined
    this.#told.clear()
  }

  /** Does what is due. Call it several times a second, one call after the other. */
  async tick(): Promise<void> {
    const { now, refreshMs } = this.#options
    if (this.#trouble !== undefined && now() >= this.#probeAt) await this.probe()
    const time = now()
    const due: Held[] = []
    for (const held of this.#held.values()) {
      if (time - held.wantedAt > UNWANTED_MS) this.#forget(held.key)
      // A refusal gives nothing away, and repeating it would fill the audit log with denials.
      else if (held.status !== 403 && time - held.triedAt >= refreshMs) due.push(held)
    }
    // The longest wait comes first, so that a path that always fails cannot hide the revocation of another.
    due.sort((a, b) => a.triedAt - b.triedAt)
    await mapBounded(due, AT_ONCE, async ({ key }) => this.#trouble ?? this.#ask(key))
    if (now() >= this.#saveAt) this.save()
  }

  save(): void {
    this.#saveAt = this.#options.now() + this.#options.refreshMs
    this.#options.save([...this.#held.values()])
  }

  #ask(key: string): Promise<VaultResponse | undefined> {
    const asking = this.#asking.get(key) ?? this.#learn(key).finally(() => this.#asking.delete(key))
    this.#asking.set(key, asking)
    return asking
  }

  async #learn(key: string): Promise<VaultResponse | undefined> {
    const time = this.#options.now()
    const last = this.#held.get(key)
    const said = await this.#options.upstream.read(key, last?.status === 404 && last.wantedAt <= last.confirmedAt)
    const old = this.#held.get(key)
    if ('trouble' in said) {
      if (old !== undefined) old.triedAt = time
      if (this.#trouble === undefined || said.trouble === 'shut-out') this.#backOff(said)
      return undefined
    }
    if (this.#trouble === 'shut-out') return undefined
    this.#steps = 0
    if (old === undefined && !this.#makeRoom()) return said
    this.#held.set(key, { ...said, key, confirmedAt: time, triedAt: time, wantedAt: old?.wantedAt ?? time })
    if (old === undefined) this.#saveAt = -Infinity
    else if (old.digest !== said.digest) this.save()
    return said
  }

  /** A flood of names that do not exist never pushes a value out. */
  #makeRoom(): boolean {
    if (this.#held.size < MAX_KEPT) return true
    const spare = [...this.#held.values()].findLast(({ status }) => status !== 200)
    if (spare !== undefined) this.#forget(spare.key)
    return spare !== undefined
  }

  #forget(key: string): void {
    this.#held.delete(key)
    this.#saveAt = -Infinity
  }

  #backOff({ trouble, why }: UpstreamFailure): void {
    const { now, random, tell } = this.#options
    // The random part keeps the agents of many workers from coming back at the same moment.
    this.#probeAt = now() + Math.min(MAX_STEP_MS, 1000 * 2 ** this.#steps) * (1 + random() / 10)
    this.#steps += 1
    if (this.#trouble === trouble || this.#trouble === 'shut-out') return
    this.#trouble = trouble
    if (trouble === 'shut-out') {
      this.#held.clear()
      this.save()
    }
    tell({ kind: trouble, why })
  }

  #reportOnce(event: Extract<KeeperEvent, { key: string }>): void {
    const line = `${event.kind} ${event.key}`
    if (this.#told.has(line) || this.#told.size >= MAX_KEPT) return
    this.#told.add(line)
    this.#options.tell(event)
  }
}
