/** The parts of `plenum credentials` that other commands use. */
export { sayRenewal } from './output.ts'
