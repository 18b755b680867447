/** The exports of `revoke` that other features use. */
export { revocationSteps } from './again.ts'
export { revokedNames } from './policies.ts'
