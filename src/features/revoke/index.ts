/** The exports of `revoke` that other features use. */
export { revocationSteps } from './reapply.ts'
export { revokedNames } from './policies.ts'
