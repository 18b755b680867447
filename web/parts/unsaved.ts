/**
 * Asks for confirmation before unsaved changes are lost by following a link, going Back or Forward, reloading, closing
 * the tab or signing out.
 */
import { LEAVE } from '../address.ts'
import { useWindowEvent } from './hooks.ts'

/** Protects the unsaved changes of a form on a screen. `Dialog` protects its own text fields. */
export function useUnsaved(isDirty: boolean): void {
  useWindowEvent('beforeunload', (event) => isDirty && event.preventDefault())
  useWindowEvent(LEAVE.screen, (event) => isDirty && event.preventDefault())
}
