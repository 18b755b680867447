/** The parts of `plenum credentials` that other commands use. */
export { printRenewal } from './output.ts'
