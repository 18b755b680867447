/**
 * Keeps a replaced value replaced: finds the fields that a write would take back to an earlier value.
 *
 *   readReturns    reads an entry's history, and asks `findReturns` (pure) which fields go back
 *   RevokedValues  keyed digests of revoked secrets, which outlive their versions
 *   pending-set    the mark on fields that `plenum set` changed, until the change has reached other checkouts
 *
 * It decides nothing about a write. The plan, `promote` and `sync` treat what it finds as drift or as a conflict.
 */
export { PENDING_SET } from '../../hub/marks.ts'
export { checkoutId, settledSet, withPendingSet } from './pending-set.ts'
export { readPredecessors } from './predecessors.ts'
export { readReturns } from './read.ts'
export {
  mergeRevokedRecords,
  readRevokedRecords,
  recordLeftBehind,
  recordRevoked,
  type RevokedRecords,
  RevokedValues,
} from './revoked.ts'
export { secretsFromSamples } from './samples.ts'
export { type Fields } from './secrets.ts'
