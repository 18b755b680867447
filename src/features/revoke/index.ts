/** What other features use of `revoke`. */
export { revocationSteps, revokedNames } from './again.ts'
