/**
 * Selects the node to send requests to when a cluster has several addresses. Nodes are checked with `sys/health`, which
 * needs no token. They are checked again if the selected node stops responding, is sealed, or reports that no node is
 * active.
 *
 * The first choice is the active node. The second is a standby, which forwards the requests that it cannot serve. If
 * neither is found, each address is tried in turn. This is a last resort, because an address may belong to a removed
 * node with stale data.
 */

/** Returns the HTTP status of `sys/health`, or undefined if the node does not respond. */
export type NodeHealthCheck = (address: string, signal: AbortSignal) => Promise<number | undefined>

/** The timeout for a health check. A hung process accepts connections but never responds. */
const HEALTH_TIMEOUT_MS = 2000

const ACTIVE = 200
/** The `sys/health` statuses of a standby (429) and of a Vault Enterprise performance standby (473). */
const STANDBY: ReadonlySet<number | undefined> = new Set([429, 473])

export class Nodes {
  #current: string | undefined
  #left: string | undefined
  #search: Promise<string> | undefined

  /** Returns the address to send the next request to. */
  async current(addresses: readonly string[], ask: NodeHealthCheck): Promise<string> {
    if (this.#current !== undefined) return this.#current
    // Concurrent requests share a single search.
    this.#search ??= findServing(addresses, ask)
      .then((found) => (this.#current = found ?? nextOf(addresses, this.#left)))
      .finally(() => {
        this.#search = undefined
      })
    return this.#search
  }

  /** Deselects a node after a failure, so that the next request selects a node again. */
  leave(address: string): void {
    if (this.#current !== address) return
    this.#current = undefined
    this.#left = address
  }
}

function nextOf(addresses: readonly string[], left: string | undefined): string {
  const next = left === undefined ? 0 : addresses.indexOf(left) + 1
  return addresses[next % addresses.length] ?? ''
}

/** Returns the active node as soon as it responds. If there is none, returns the first standby in `addresses`. */
async function findServing(addresses: readonly string[], ask: NodeHealthCheck): Promise<string | undefined> {
  const controller = new AbortController()
  const timer = setTimeout(() => controller.abort(), HEALTH_TIMEOUT_MS)
  try {
    return await new Promise<string | undefined>((resolve, reject) => {
      const checks = addresses.map(async (address) => {
        const status = await ask(address, controller.signal)
        if (status === ACTIVE) resolve(address)
        return status
      })
      Promise.all(checks).then((found) => resolve(addresses.find((_, index) => STANDBY.has(found[index]))), reject)
    })
  } finally {
    clearTimeout(timer)
    // Cancel the health checks that are still pending.
    controller.abort()
  }
}
