/** The parts of `plenum credentials` that other commands use. */
export { printRenewal } from './output.ts'
export { renewalLogin } from './timer-login.ts'
