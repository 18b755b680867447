/** The parts of `promote` that other features use. */
export { promote } from './promote.ts'
export { onlyInSource } from './only-there.ts'
export { compareEnvironments } from './compare.ts'
export type { PromotionStep } from './plan-entry.ts'
