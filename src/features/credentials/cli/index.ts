/** What other commands use of `plenum credentials`. */
export { sayRenewal } from './output.ts'
