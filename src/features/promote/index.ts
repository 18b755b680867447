/** The parts of `promote` that other features use. */
export { promote } from './promote.ts'
export { onlyInSource } from './only-there.ts'
