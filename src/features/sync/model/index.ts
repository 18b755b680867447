/**
 * `plenum sync`: continuously copies changes from Airflow's database to Vault, so that a value saved in the Airflow UI,
 * CLI or REST API becomes the version that Airflow reads.
 *
 * - `tables` reads Airflow's tables, usually only to check whether they changed.
 * - `decide` compares one entry's row, its state in Vault and the record of the last sync. Pure.
 * - `follow` executes the decision by recording its intent, writing the data and recording the result.
 * - `ownership` prevents a row from being written to another team's folder.
 * - `bulk-deletion` detects bulk deletions that need confirmation. Pure.
 * - `pass` runs one sync cycle over the changed entries or over all entries.
 * - `run` repeats cycles, and waits while the database or Vault is unreachable.
 * - `undelete` finds and restores entries that sync deleted.
 *
 * Invariants: all state is stored in Vault with the entry (`record.ts`), so a crash, a second instance or a new machine
 * never loses or repeats a change. A version written outside sync is overwritten only if the conflict rule allows it.
 *
 * Sync never writes plenum.yaml, creates policies or touches service secrets.
 */
export { Alarm } from './wait.ts'
export { writeBack, type WriteBackContext } from './write-back.ts'
export { CONFLICT_RULES, type ConflictRule, type SyncConflictKind, type SkipReason } from './decide.ts'
export type { BulkDeletionChoice } from './bulk-deletion.ts'
export { ReportFilter } from './reportable.ts'
export { outcomeNeedsAttention, type Outcome, OUTCOME_KINDS, type OutcomeKind } from './outcome.ts'
export { type Ownership, wasSynced } from './ownership.ts'
export { Passes, type PassResult, type SyncSides } from './pass.ts'
export { runSync, type SyncEvent } from './run.ts'
export { type Health, SyncStatus } from './status.ts'
export { syncKey } from './sync-key.ts'
export { readContent, readRowDigests, readTablesDigest } from './tables.ts'
export { outageOf } from './outage.ts'
export { restoreDeletedEntry, type DeletedTogether, findDeleted, groupByPass, lastBulkDeletion } from './undelete.ts'
export { vaultOf } from './vault-object.ts'
