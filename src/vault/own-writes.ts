/**
 * Provides read-your-writes consistency on OpenBao 2.5 and 2.6. Their standbys serve reads locally, lag about 80 ms
 * behind the active node, and do not report their replication index. (Later versions do; see `cluster.ts`.)
 *
 * On these servers, a request that depends on a write waits until LAG_MS has passed since that write. Retrying after a
 * stale response would not work, for two reasons. The client cannot recognise an old version as stale. Also, deleting a
 * secret that has not been replicated yet succeeds without deleting anything.
 */

/** The time to allow for replication. The highest standby lag measured on a busy machine was half a second. */
const LAG_MS = 600

/** Matches POST paths, such as logins and lookups, that later requests never need to wait for. */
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

  /** Returns how long the request must wait, in ms, for the writes that it depends on to reach every node. */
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
 * Checks whether a `sys/health` response comes from OpenBao 2.5 or 2.6. The standbys of these versions can return stale
 * data without any sign that the data is stale. HashiCorp Vault may have the same version number, but its response has
 * an `enterprise` field.
 */
export function standbysLag(health: string): boolean {
  return /"version":\s*"2\.[56]\./.test(health) && !health.includes('"enterprise"')
}
