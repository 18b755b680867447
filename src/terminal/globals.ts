/** Options that every command takes. */
import type { HubOptions } from '../core/runtime/open-hub.ts'
import { callsOfHub } from './same-hub.ts'
import { createScreen, type Screen } from './screen.ts'

export interface GlobalOptions extends HubOptions {
  readonly json?: boolean
  readonly color: boolean
  readonly quiet?: boolean
  readonly debug?: boolean
}

export function screenOf(options: GlobalOptions): Screen {
  const { json = false, quiet = false, color } = options
  return createScreen({ json, quiet, color, calls: callsOfHub(options) })
}
