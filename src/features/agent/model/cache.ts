/**
 * Caches Vault's last response for each path and version, and decides when to refresh it. Uses no timers, files or
 * sockets.
 *
 * Invariants:
 * - Each cached response is refreshed after `refreshMs`, even if no client requests it. The agent therefore notices
 *   a revocation within that interval, as long as Vault is available.
 * - An outdated response is removed from the store before any client sees its replacement.
 * - While Vault is unavailable, client reads send no requests to it. Only `tick` does, with one probe per backoff step.
 */
import { mapBounded } from '../../../base/concurrency/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'

export interface VaultResponse {
  readonly status: number
  readonly text: Sensitive<string>
  /**
   * A hash of the response's content, used to detect changes. Comparing `text` would not work, because every response
   * has a new request ID.
   */
  readonly digest: string
}

/** A failed request to Vault. `away` means that Vault is unavailable. `shut-out` means that the agent cannot log in. */
export interface UpstreamFailure {
  readonly trouble: 'away' | 'shut-out'
  readonly why: string
}

export interface Upstream {
  /**
   * Reads a key from Vault. `isIdleMiss` is true if the last response was a 404 and no client has requested the key
   * since.
   */
  read(key: string, isIdleMiss?: boolean): Promise<VaultResponse | UpstreamFailure>
  probe(): Promise<UpstreamFailure | undefined>
}

export interface CachedResponse extends VaultResponse {
  /** The encoded path under `/v1/`, including `?version=` if a version was requested. */
  readonly key: string
  readonly confirmedAt: number
  readonly wantedAt: number
}

export type ResponseCacheEvent =
  | { readonly kind: UpstreamFailure['trouble']; readonly why: string }
  | { readonly kind: 'back' }
  | { readonly kind: 'stale'; readonly key: string; readonly ageMs: number }
  | { readonly kind: 'lacking'; readonly key: string }

export interface ResponseCacheOptions {
  readonly upstream: Upstream
  readonly refreshMs: number
  readonly outageMs: number
  readonly kept: readonly CachedResponse[]
  /** Returns the time in milliseconds from a monotonic clock. */
  readonly now: () => number
  readonly random: () => number
  readonly save: (kept: readonly CachedResponse[]) => void
  readonly tell: (event: ResponseCacheEvent) => void
}

export type CacheResult =
  { readonly response: VaultResponse; readonly ageMs: number; readonly isStale: boolean } | UpstreamFailure['trouble']

type CacheSlot = Omit<CachedResponse, 'wantedAt'> & { wantedAt: number; triedAt: number }

/** How long a response stays cached after a client last requested it. Long enough for a monthly DAG. */
const MAX_IDLE_MS = 35 * 86_400_000
const MAX_CACHED_RESPONSES = 10_000
const MAX_STEP_MS = 30_000
const REFRESH_CONCURRENCY = 4

export class ResponseCache {
  readonly #options: ResponseCacheOptions
  readonly #held: Map<string, CacheSlot>
  readonly #inFlight = new Map<string, Promise<VaultResponse | undefined>>()
  /** The events already logged for each key during the current Vault outage. */
  readonly #reported = new Set<string>()
  #trouble: UpstreamFailure['trouble'] | undefined
  #steps = 0
  #probeAt = 0
  #saveAt = -Infinity

  constructor(options: ResponseCacheOptions) {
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
      const response = await this.#refresh(key)
      if (response !== undefined) return { response, ageMs: 0, isStale: false }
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
    return { response: held, ageMs, isStale }
  }

  /** Checks whether Vault is available and accepts the role's login. */
  async probe(): Promise<void> {
    const trouble = await this.#options.upstream.probe()
    if (trouble !== undefined) return this.#backOff(trouble)
    if (this.#trouble !== undefined) this.#options.tell({ kind: 'back' })
    this.#trouble = undefined
    this.#reported.clear()
  }

  /** Runs any probe, refresh or save that is due. Call it several times a second, never concurrently. */
  async tick(): Promise<void> {
    const { now, refreshMs } = this.#options
    if (this.#trouble !== undefined && now() >= this.#probeAt) await this.probe()
    const time = now()
    const due: CacheSlot[] = []
    for (const held of this.#held.values()) {
      if (time - held.wantedAt > MAX_IDLE_MS) this.#forget(held.key)
      // Do not refresh a 403. A cached denial exposes nothing, and repeating the request would fill the audit log.
      else if (held.status !== 403 && time - held.triedAt >= refreshMs) due.push(held)
    }
    // Refresh the least recently tried key first. Otherwise a path that always fails could keep other paths from being
    // refreshed, and a revocation would go unnoticed.
    due.sort((a, b) => a.triedAt - b.triedAt)
    await mapBounded(due, REFRESH_CONCURRENCY, async ({ key }) => this.#trouble ?? this.#refresh(key))
    if (now() >= this.#saveAt) this.save()
  }

  save(): void {
    this.#saveAt = this.#options.now() + this.#options.refreshMs
    this.#options.save([...this.#held.values()])
  }

  #refresh(key: string): Promise<VaultResponse | undefined> {
    const pending = this.#inFlight.get(key) ?? this.#fetch(key).finally(() => this.#inFlight.delete(key))
    this.#inFlight.set(key, pending)
    return pending
  }

  async #fetch(key: string): Promise<VaultResponse | undefined> {
    const time = this.#options.now()
    const last = this.#held.get(key)
    const response = await this.#options.upstream.read(key, last?.status === 404 && last.wantedAt <= last.confirmedAt)
    const old = this.#held.get(key)
    if ('trouble' in response) {
      if (old !== undefined) old.triedAt = time
      if (this.#trouble === undefined || response.trouble === 'shut-out') this.#backOff(response)
      return undefined
    }
    if (this.#trouble === 'shut-out') return undefined
    this.#steps = 0
    if (old === undefined && !this.#makeRoom()) return response
    this.#held.set(key, { ...response, key, confirmedAt: time, triedAt: time, wantedAt: old?.wantedAt ?? time })
    if (old === undefined) this.#saveAt = -Infinity
    else if (old.digest !== response.digest) this.save()
    return response
  }

  /**
   * Frees a slot if the cache is full. Only error responses are evicted, so a flood of 404s cannot push a secret out of
   * the cache.
   */
  #makeRoom(): boolean {
    if (this.#held.size < MAX_CACHED_RESPONSES) return true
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
    // Add jitter so that the agents on many workers do not all retry at the same moment.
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

  #reportOnce(event: Extract<ResponseCacheEvent, { key: string }>): void {
    const line = `${event.kind} ${event.key}`
    if (this.#reported.has(line) || this.#reported.size >= MAX_CACHED_RESPONSES) return
    this.#reported.add(line)
    this.#options.tell(event)
  }
}
