/** The exports of `rotate` that other features use. */
export { checkRotatedEntries, markUntested, needsAction } from './check.ts'
export type { LoginCheck } from './outcome.ts'
export { indexedRotation } from './publish.ts'
export { rotateEntry } from './rotate.ts'
export { sharedUserChecks } from './timer.ts'
