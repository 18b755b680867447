/** Keeps track of the hub and environment that suggested commands are for, also while operations run concurrently. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { readSelectionWith, type Selection } from '../findings/command-line.ts'

const selections = new AsyncLocalStorage<Selection>()

/** Runs `work` with this selection. Leave out `hub` for text that is read on other machines. */
export function withSelection<T>(selection: Selection, work: () => T): T {
  readSelectionWith(() => selections.getStore())
  return selections.run(selection, work)
}

/** Runs `work` for another environment of the selected hub. */
export function inEnvironment<T>(environment: string, work: () => T): T {
  return withSelection({ ...selections.getStore(), environment }, work)
}
