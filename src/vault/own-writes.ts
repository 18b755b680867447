/**
 * Provides read-your-writes consistency on OpenBao 2.5 and 2.6. In these versions, standbys serve reads and lag about
 * 80 ms behind the active node. Only later versions report a replication index (see `cluster.ts`).
 *
 * After each write, this module delays related requests until LAG_MS has passed. Retrying is not an alternative,
 * because stale responses look normal. A read simply returns the old version. A delete succeeds without effect if the
 * secret has not been replicated yet.
 */

/** The time to allow for replication. The highest standby lag measured on a busy machine was half a second. */
const LAG_MS = 600

/**
 * Matches POST requests that do not count as writes, such as logins and lookups. Later requests do not need to wait for
 * them to be replicated.
 */
const NO_WRITE = /\/login$|\/lookup$|^sys\/capabilities/

export interface OwnRequest {
  /** The request path, without the query. */
  readonly path: string
  readonly method: string
}

export class OwnWrites {
  /** When each secret was last written, by its path without `data/` or `metadata/`. */
  readonly #secrets = new Map<string, number>()
  /** When a mount, policy, role or credential was last written. Any request may depend on these. */
  #settings = Number.NEGATIVE_INFINITY
  #newest = Number.NEGATIVE_INFINITY

  /** Records a successful request. Reads are ignored. */
  note({ method, path }: OwnRequest, now: number): void {
    if (method === 'GET' || method === 'LIST' || NO_WRITE.test(path)) return
    if (now - this.#newest >= LAG_MS) this.#secrets.clear()
    this.#newest = now
    if (isSetting(path)) this.#settings = now
    else this.#secrets.set(secretOf(path), now)
  }

  /** Returns how long to delay the request, in ms, so that related earlier writes have time to reach every node. */
  remaining({ method, path }: OwnRequest, now: number): number {
    return Math.max(0, this.#newestBelow(method, path) + LAG_MS - now)
  }

  #newestBelow(method: string, path: string): number {
    if (method === 'LIST') return this.#newest
    // A metadata write does not need to wait for replication. The active node handles it, and creates the metadata if
    // needed.
    if (method === 'POST' && /\/metadata\//.test(path)) return this.#settings
    return Math.max(this.#settings, this.#secrets.get(secretOf(path)) ?? Number.NEGATIVE_INFINITY)
  }
}

function isSetting(path: string): boolean {
  return path.startsWith('sys/') || path.startsWith('auth/')
}

function secretOf(path: string): string {
  return path.replace(/\/(?:data|metadata|delete|undelete|destroy)\//, '/')
}

/**
 * Checks whether a `sys/health` response comes from OpenBao 2.5 or 2.6, whose standbys can silently return stale data.
 * HashiCorp Vault may use the same version numbers, so responses with Vault's `enterprise` field are excluded.
 */
export function standbysLag(health: string): boolean {
  return /"version":\s*"2\.[56]\./.test(health) && !health.includes('"enterprise"')
}
