/** What other features use of `rotate`. */
export { rotationsIn } from './list.ts'
export { rotateEntry } from './rotate.ts'
