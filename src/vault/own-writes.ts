/**
 * Makes sure that a program reads its own writes from OpenBao 2.5 and 2.6. Their standbys answer reads themselves, some
 * 80 ms behind the active node, and do not say which state they have reached. (Later versions do; see `cluster.ts`.)
 *
 * With these servers a request waits until LAG_MS have passed since the write that it depends on. Asking again after a
 * wrong answer would not help: an old version looks like any other, and deleting a secret that has not arrived yet
 * succeeds without deleting anything.
 */

/** On a busy machine a standby was at most half a second behind. */
const LAG_MS = 600

/** Paths of POST requests that change nothing, or nothing that another request depends on. */
const NO_WRITE = /\/login$|\/lookup$|^sys\/capabilities/

export interface OwnRequest {
  /** Without the query. */
  readonly path: string
  readonly method: string
}

export class OwnWrites {
  /** When each secret was last written, by its path without `data/` or `metadata/`. */
  readonly #secrets = new Map<string, number>()
  /** When a mount, policy, role or credential was last written. Every request may depend on those. */
  #settings = Number.NEGATIVE_INFINITY
  #newest = Number.NEGATIVE_INFINITY

  /** Call this with each request that succeeded. Reads are ignored. */
  note({ method, path }: OwnRequest, now: number): void {
    if (method === 'GET' || method === 'LIST' || NO_WRITE.test(path)) return
    if (now - this.#newest >= LAG_MS) this.#secrets.clear()
    this.#newest = now
    if (isSetting(path)) this.#settings = now
    else this.#secrets.set(secretOf(path), now)
  }

  /** Milliseconds until the writes that this request depends on are on every node. */
  remaining({ method, path }: OwnRequest, now: number): number {
    return Math.max(0, this.#newestBelow(method, path) + LAG_MS - now)
  }

  #newestBelow(method: string, path: string): number {
    if (method === 'LIST') return this.#newest
    // The active node does this write, and creates what is missing, whatever data the standby has.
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
 * Whether this answer to `sys/health` comes from a server whose standbys lag behind without saying so: OpenBao 2.5 or
 * 2.6. HashiCorp Vault with the same version number has a field `enterprise` in its answer.
 */
export function standbysLag(health: string): boolean {
  return /"version":\s*"2\.[56]\./.test(health) && !health.includes('"enterprise"')
}
