/** What other features use of `rotate`. */
export { checkRotatedEntries, markUntested, needsAction, staleFix, untestedFix } from './check.ts'
export { Journal } from './journal.ts'
export { rotationsIn } from './list.ts'
export type { LoginCheck, Rotation } from './outcome.ts'
export { rotateEntry } from './rotate.ts'
