/** How many requests a client may have under way at once: a fixed number, or one that adapts to the server. */
import { Pace } from '../base/concurrency/index.ts'

export const CONNECTIONS = 32
/** The most connections to one server. Only a distant server gets so many, and every server can take them. */
const MAX_CONNECTIONS = 256

/** Makes a `pace` for clients that send many requests to a server that may be far away. */
export function newPace(): Pace {
  return new Pace({ least: CONNECTIONS, most: MAX_CONNECTIONS })
}

export function fixedPace(connections: number): Pace {
  return new Pace({ least: connections, most: connections })
}
