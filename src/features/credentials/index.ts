/** The parts of `credentials` that other features use. */
export { renewCredentials, type RenewedCredentials } from './renew.ts'
