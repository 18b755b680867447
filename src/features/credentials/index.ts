/** The parts of `credentials` that other features use. */
export { credentialsIn, type ListedCredential } from './inventory.ts'
export { type CredentialOptions, type HeldCredential, readHoldings } from './list.ts'
export { lockedProblem, readLockedRoles } from './lockout.ts'
export { renewCredentials, type RenewedCredentials } from './renew.ts'
