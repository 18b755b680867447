/** Asks before unsaved changes are lost: on links, Back and Forward, reload, closing the tab, and Sign out. */
import { LEAVE } from '../address.ts'
import { useWindowEvent } from './hooks.ts'

/** For a form on a screen. `Dialog` guards its own text fields. */
export function useUnsaved(isDirty: boolean): void {
  useWindowEvent('beforeunload', (event) => isDirty && event.preventDefault())
  useWindowEvent(LEAVE.screen, (event) => isDirty && event.preventDefault())
}
