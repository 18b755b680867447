/**
 * Declares the types of an internal undici file, because undici does not ship them. undici's version is pinned, so the
 * file's path cannot change unexpectedly.
 */
declare module 'undici/lib/dispatcher/agent.js' {
  import { Agent } from 'undici'

  export = Agent
}

declare module 'undici/lib/core/connect.js' {
  import { buildConnector } from 'undici'

  export = buildConnector
}
