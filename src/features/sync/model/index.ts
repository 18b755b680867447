/**
 * `plenum sync`: brings changes from Airflow's database to Vault, continuously. What people save in the Airflow UI, CLI
 * and REST API becomes the version that Airflow reads.
 *
 *   tables    reads Airflow's tables; mostly only whether they changed
 *   decide    decides about one object, given its row, Vault, and the record of when both were last in step. Pure
 *   follow    carries the decision out: claim, data, record
 *   ownership keeps a row from reaching another team
 *   gone      decides whether a mass of deletions is meant. Pure
 *   pass      one pass over all objects that changed, or over all
 *   run       pass after pass; waits while the database or Vault is unreachable
 *   undelete  finds what sync deleted, and brings it back
 *
 * Invariants: all state is in Vault with the object (`record.ts`), so that a crash, a second instance or a new machine
 * neither loses nor repeats anything. A version that somebody else wrote is overwritten only if the declared rule says
 * so.
 *
 * Sync does not write plenum.yaml, makes no policy, and touches no project's secrets.
 */
export { Alarm } from './wait.ts'
export { writeBack, type WriteBackContext } from './write-back.ts'
export { CONFLICT_RULES, type ConflictRule, type ConflictWhat, type LeftWhy } from './decide.ts'
export type { GoneAnswer } from './bulk-deletion.ts'
export { ReportFilter } from './reportable.ts'
export { isUpstreamFailure, type Outcome, OUTCOME_KINDS, type OutcomeKind } from './outcome.ts'
export { type Ownership, wasSynced } from './ownership.ts'
export { Passes, type PassResult, type SyncSides } from './pass.ts'
export { runSync, type SyncEvent } from './run.ts'
export { type Health, SyncStatus } from './status.ts'
export { syncKey } from './sync-key.ts'
export { readContent, readRowDigests, readTablesDigest } from './tables.ts'
export { outageOf } from './outage.ts'
export { bringBack, type DeletedTogether, findDeleted, inPasses, lastBulkDeletion } from './undelete.ts'
export { vaultOf } from './vault-object.ts'
