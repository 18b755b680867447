/** Concurrency limits for a client's requests, either fixed or adapted to the server. */
import { AdaptiveLimit } from '../base/concurrency/index.ts'

export const CONNECTIONS = 32
/**
 * The maximum number of connections to one server. A client reaches this limit only when latency is high, and any
 * server can handle this many connections.
 */
const MAX_CONNECTIONS = 256

/** Creates an adaptive `pace` for clients that send many requests to a server that may have high latency. */
export function newPace(): AdaptiveLimit {
  return new AdaptiveLimit({ least: CONNECTIONS, most: MAX_CONNECTIONS })
}

export function fixedPace(connections: number): AdaptiveLimit {
  return new AdaptiveLimit({ least: connections, most: connections })
}
