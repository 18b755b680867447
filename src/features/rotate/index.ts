/** The exports of `rotate` that other features use. */
export { checkRotatedEntries, markUntested, expiringFix, needsAction, staleFix, untestedFix } from './check.ts'
export { Journal } from './journal.ts'
export { orphanFix, rotationsIn } from './list.ts'
export type { LoginCheck, Rotation } from './outcome.ts'
export { indexedRotation } from './publish.ts'
export { rotateEntry } from './rotate.ts'
export { warnOfSharedUsers } from './timer.ts'
