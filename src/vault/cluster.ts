/**
 * State shared by the clients of one cluster. The cluster's address may be a single node or a load balancer.
 *
 * A standby's data lags about 80 ms behind the active node, so a client could fail to see its own write. To prevent
 * this, each request includes the newest `X-Vault-Index` seen in any response. If a standby is behind that index, it
 * forwards the request to the active node. For servers that do not support this header, see `own-writes.ts`.
 *
 * During a leader election, the cluster serves only reads. Other requests wait for a new active node, and share one
 * deadline of `TIMEOUT_MS`. After the deadline, the waiting requests fail, and new requests fail without waiting.
 */
import { Nodes } from './nodes.ts'
import { type OwnRequest, OwnWrites, standbysLag } from './own-writes.ts'
import { Throttle } from './throttle.ts'

/** How long to wait for a leader election, which takes up to 16 s with OpenBao's default timing. */
export const TIMEOUT_MS = 30_000

export class Cluster {
  /** Selects the node to use when there is more than one address. */
  readonly nodes: Nodes = new Nodes()
  readonly throttle: Throttle = new Throttle()
  readonly #own = new OwnWrites()
  #lags: Promise<boolean> | undefined
  #index: string | undefined
  #answered = false
  #troubledSince: number | undefined

  /**
   * Headers that prevent stale reads. With them, the next response is at least as recent as every earlier response from
   * this cluster.
   */
  get headers(): Readonly<Record<string, string>> {
    if (this.#index === undefined) return {}
    return { 'x-vault-index': this.#index, 'x-vault-inconsistent': 'forward-active-node' }
  }

  /** Records the `X-Vault-Index` of a response. Call this for every response, including errors. */
  saw(index: string | undefined): void {
    this.#answered = true
    if (index !== undefined) this.#index = newerOf(this.#index, index)
  }

  /** Records a request. Call this for every successful request. */
  wrote(request: OwnRequest, now: number): void {
    if (this.#index === undefined) this.#own.note(request, now)
  }

  /**
   * Returns how long to delay `request`, in ms, so that related earlier writes have time to reach every node. The delay
   * is needed only if the server's standbys can return stale data (see `lags()`).
   */
  arrivesIn(request: OwnRequest, now: number): number {
    return this.#index === undefined ? this.#own.remaining(request, now) : 0
  }

  /** Checks whether this server's standbys can silently return stale data. Queries the server only once. */
  async lags(askHealth: () => Promise<string | undefined>): Promise<boolean> {
    this.#lags ??= askHealth().then((text) => text !== undefined && standbysLag(text))
    return this.#lags
  }

  /** Resets the outage timer. Call this for every response except a "no active node" error. */
  works(): void {
    this.#troubledSince = undefined
  }

  /**
   * Returns whether to keep waiting when no node responds. Silence may mean that a leader election is in progress. A
   * server that has never responded is probably not running, so in that case the result is false.
   */
  isPatientWithSilence(now: number): boolean {
    return this.#answered && this.isPatient(now)
  }

  /**
   * Checks whether requests should stop waiting for the server: it responded earlier, but the current outage has
   * exceeded the timeout.
   */
  isGivenUp(now: number): boolean {
    return this.#answered && this.#troubledSince !== undefined && now - this.#troubledSince >= TIMEOUT_MS
  }

  /** Returns whether to keep waiting for an active node. The timeout starts at the first call. */
  isPatient(now: number): boolean {
    this.#troubledSince ??= now
    return now - this.#troubledSince < TIMEOUT_MS
  }
}

/**
 * Returns the newer of two `X-Vault-Index` values. Values from different clusters or in an unknown format cannot be
 * compared. In that case, returns `seen`.
 */
export function newerOf(held: string | undefined, seen: string): string {
  if (held === undefined) return seen
  const before = positionOf(held)
  const after = positionOf(seen)
  if (before === undefined || after === undefined || before.cluster !== after.cluster) return seen
  return after.at >= before.at ? seen : held
}

/**
 * Decodes a base64 `X-Vault-Index`. OpenBao uses `{"cluster":"…","value":"39"}`. Vault Enterprise uses
 * `v1:cluster:local:replicated:hmac`. Its `local` and `replicated` counters never decrease, so two indexes can be
 * compared by the sum of these counters.
 */
function positionOf(index: string): { readonly cluster: string; readonly at: number } | undefined {
  const text = Buffer.from(index, 'base64').toString('utf8')
  const found =
    /^\{"cluster":"(?<cluster>[^"]*)","value":"(?<one>\d+)"\}$/.exec(text) ??
    /^v1:(?<cluster>[^:]*):(?<one>\d+):(?<two>\d+):/.exec(text)
  if (found?.groups === undefined) return undefined
  const { cluster = '', one, two = '0' } = found.groups
  return { cluster, at: Number(one) + Number(two) }
}
