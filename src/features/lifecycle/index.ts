/** What other features use of `lifecycle`. */
export { applyHub } from './apply.ts'
