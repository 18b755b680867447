/**
 * undici has no type declarations for its internal files. Its version is pinned, so this path cannot change
 * unexpectedly.
 */
declare module 'undici/lib/dispatcher/agent.js' {
  import { Agent } from 'undici'

  export = Agent
}
