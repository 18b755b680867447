/** What other features use of `revoke`. */
export { revocationSteps } from './again.ts'
export { revokedNames } from './policies.ts'
