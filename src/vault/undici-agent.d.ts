/** undici has no types for its single files. Its version is pinned, so this path does not change unnoticed. */
declare module 'undici/lib/dispatcher/agent.js' {
  import { Agent } from 'undici'

  export = Agent
}
