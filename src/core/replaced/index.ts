/**
 * Prevents replaced values from being restored by accident: finds the fields that a write would revert to an earlier
 * value.
 *
 *   readReturns    reads an entry's history and calls `findReturns` (pure) to find the reverted fields
 *   RevokedValues  keyed digests of revoked secrets, which remain after the versions are gone
 *   pending-set    marks fields changed by `plenum set` until the change reaches other checkouts
 *
 * The plan and `promote` treat these findings as drift or as a conflict. `core/store` refuses a revoked value
 * through `write-check.ts`.
 */
export { PENDING_SET } from '../../hub/formats/marks.ts'
export { checkoutId, settledSet, withPendingSet } from './pending-set.ts'
export { readPredecessors } from './predecessors.ts'
export { readReturns } from './read.ts'
export {
  forgetRevoked,
  mergeRevokedRecords,
  readRevokedRecords,
  recordDeleted,
  recordLeftBehind,
  recordRevoked,
  type RevokedRecords,
  RevokedValues,
} from './revoked.ts'
export { emptiedSecrets } from './empty.ts'
export { refusedSamples } from './samples.ts'
export { fieldAddress, type Fields } from './secrets.ts'
