/** What other features use of `adopt`. */
export { fixFindings } from './fix.ts'
