/**
 * Asks for confirmation before unsaved changes are lost. Covers links, Back and Forward, reloading, closing the tab and
 * signing out.
 */
import { LEAVE } from '../address.ts'
import { useWindowEvent } from './hooks.ts'

/**
 * Asks for confirmation before the user leaves a form with unsaved changes. Text fields in a `Dialog` do not need this
 * hook, because `Dialog` already asks.
 */
export function useUnsaved(isDirty: boolean): void {
  useWindowEvent('beforeunload', (event) => isDirty && event.preventDefault())
  useWindowEvent(LEAVE.screen, (event) => isDirty && event.preventDefault())
}
