/**
 * What clients know of the cluster behind an address. The address may belong to one node, or to a load balancer in
 * front of several.
 *
 * A standby answers reads from its own data, which are some 80 ms behind the active node. A client that has just
 * written something would read the old version, or nothing. So each request names the newest state that any answer has
 * named (`X-Vault-Index`), and a node that has not reached this state passes the request on to the active node. Servers
 * that name no state get no such headers; `own-writes.ts` handles those whose standbys lag behind.
 *
 * While a cluster elects a new active node, it answers only reads. All requests wait together for the election, up to
 * PATIENCE_MS. If no node is active by then they fail, and later requests do not wait again.
 */
import { Nodes } from './nodes.ts'
import { type OwnRequest, OwnWrites, standbysLag } from './own-writes.ts'
import { Throttle } from './throttle.ts'

/** An election takes up to 16 s with OpenBao's own timing. */
export const TIMEOUT_MS = 30_000

export class Cluster {
  /** Finds the node to ask when more than one address is known. */
  readonly nodes: Nodes = new Nodes()
  readonly throttle: Throttle = new Throttle()
  readonly #own = new OwnWrites()
  #lags: Promise<boolean> | undefined
  #index: string | undefined
  #answered = false
  #troubledSince: number | undefined

  /** Headers for the next request. They make sure that its answer is not older than the answers before it. */
  get headers(): Readonly<Record<string, string>> {
    if (this.#index === undefined) return {}
    return { 'x-vault-index': this.#index, 'x-vault-inconsistent': 'forward-active-node' }
  }

  /** Call this with the `X-Vault-Index` of each answer, also of a refusal. */
  saw(index: string | undefined): void {
    this.#answered = true
    if (index !== undefined) this.#index = newerOf(this.#index, index)
  }

  /** Call this with each request that succeeded. */
  wrote(request: OwnRequest, now: number): void {
    if (this.#index === undefined) this.#own.note(request, now)
  }

  /** Milliseconds until the writes that this request depends on are on every node. Matters only when `lags` is true. */
  arrivesIn(request: OwnRequest, now: number): number {
    return this.#index === undefined ? this.#own.remaining(request, now) : 0
  }

  /** Whether the server has standbys that answer from old data and do not say so. Asks the server only once. */
  async lags(askHealth: () => Promise<string | undefined>): Promise<boolean> {
    this.#lags ??= askHealth().then((text) => text !== undefined && standbysLag(text))
    return this.#lags
  }

  /** Call this with each answer that does not complain of a missing active node. */
  works(): void {
    this.#troubledSince = undefined
  }

  /**
   * Whether to wait when no node answers at all. False for a server that has never answered: it is probably not
   * running, and no election will change that.
   */
  isPatientWithSilence(now: number): boolean {
    return this.#answered && this.isPatient(now)
  }

  /** Whether a server that once answered has been silent for so long that requests do not wait for it any more. */
  isGivenUp(now: number): boolean {
    return this.#answered && this.#troubledSince !== undefined && now - this.#troubledSince >= TIMEOUT_MS
  }

  /** Whether to wait when no node is active. The time limit counts from the first call. */
  isPatient(now: number): boolean {
    this.#troubledSince ??= now
    return now - this.#troubledSince < TIMEOUT_MS
  }
}

/** Returns the later of two states, or the one seen last if they cannot be compared (other cluster, unknown format). */
export function newerOf(held: string | undefined, seen: string): string {
  if (held === undefined) return seen
  const before = positionOf(held)
  const after = positionOf(seen)
  if (before === undefined || after === undefined || before.cluster !== after.cluster) return seen
  return after.at >= before.at ? seen : held
}

/**
 * Decodes an `X-Vault-Index`, which is base64. OpenBao: `{"cluster":"…","value":"39"}`. Vault Enterprise:
 * `v1:cluster:local:replicated:hmac`, with two counters that only grow, so that their sum can be compared.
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
