/** The exports of `adopt` that other features use. */
export { fixFindings } from './fix.ts'
