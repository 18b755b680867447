/**
 * Chooses the node to ask when several addresses of a cluster are known: the active node. It is found with
 * `sys/health`, which every node answers without a token. The search is repeated when the chosen node is silent, sealed
 * or knows no active node.
 *
 * If no node is active, a standby is chosen: it passes on what it cannot answer itself. If there is no standby either,
 * the addresses are tried in turn. So a node that was removed from its cluster, and has old data, is asked only when
 * there is no other.
 */

/** Returns the HTTP status of `sys/health`; undefined when nothing answers. */
export type AskHealth = (address: string, signal: AbortSignal) => Promise<number | undefined>

/** How long a node may take to answer: a frozen process accepts connections and never answers. */
const MAX_LOOK_MS = 2000

const ACTIVE = 200
/** Standby, and performance standby of Vault Enterprise. */
const STANDBY: ReadonlySet<number | undefined> = new Set([429, 473])

export class Nodes {
  #current: string | undefined
  #left: string | undefined
  #search: Promise<string> | undefined

  /** The address to ask now. */
  async current(addresses: readonly string[], ask: AskHealth): Promise<string> {
    if (this.#current !== undefined) return this.#current
    // All requests that lost their node wait for one search.
    this.#search ??= findServing(addresses, ask)
      .then((found) => (this.#current = found ?? nextOf(addresses, this.#left)))
      .finally(() => {
        this.#search = undefined
      })
    return this.#search
  }

  /** Call this when the node failed to serve a request: the next request searches again. */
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

/** Returns the active node as soon as it answers, else the first standby in the order of the addresses. */
async function findServing(addresses: readonly string[], ask: AskHealth): Promise<string | undefined> {
  const controller = new AbortController()
  const timer = setTimeout(() => controller.abort(), MAX_LOOK_MS)
  try {
    return await new Promise<string | undefined>((resolve, reject) => {
      const looks = addresses.map(async (address) => {
        const status = await ask(address, controller.signal)
        if (status === ACTIVE) resolve(address)
        return status
      })
      Promise.all(looks).then((found) => resolve(addresses.find((_, index) => STANDBY.has(found[index]))), reject)
    })
  } finally {
    clearTimeout(timer)
    // Nodes that have not answered by now are not waited for.
    controller.abort()
  }
}
