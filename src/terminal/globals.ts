/** Options that every command takes. */
import type { HubOptions } from '../core/runtime/open-hub.ts'

export interface GlobalOptions extends HubOptions {
  readonly processEnv: NodeJS.ProcessEnv
  readonly json?: boolean
  readonly color: boolean
  readonly quiet?: boolean
  readonly debug?: boolean
}
