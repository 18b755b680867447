/** Concurrency limits for a client's requests, either fixed or adapted to the server. */
import { AdaptiveLimit } from '../base/concurrency/index.ts'

export const CONNECTIONS = 32
/**
 * The maximum number of connections to one server. It is low enough for any server to handle. A client opens this many
 * only when latency is high.
 */
const MAX_CONNECTIONS = 256

/**
 * Creates a concurrency limit that adapts to the server, for the client's `pace` option. It helps when a client sends
 * many requests over a high-latency connection.
 */
export function newPace(): AdaptiveLimit {
  return new AdaptiveLimit({ least: CONNECTIONS, most: MAX_CONNECTIONS })
}

export function fixedPace(connections: number): AdaptiveLimit {
  return new AdaptiveLimit({ least: connections, most: connections })
}
