/**
 * Cleans up after a verified move to Vault by removing the old values from Airflow's database and from `.env` and
 * compose files. A leftover secret is a silent fallback: if Vault is down, Airflow uses the old value without warning.
 *
 *   planFinish       decides what to remove, based on the entries verified to be in Vault, the programs that use them
 *                    and the current state of the sources
 *   executeFinish    executes a plan: undo record in Vault -> one database transaction -> files
 *   continueFinish   resumes an interrupted clean-up
 *   undoFinish       restores everything that has not changed since the clean-up
 *   forgetUndo       permanently deletes an undo record
 *
 * This module never prompts: the caller shows the plan and asks for confirmation. Exports, settings files, Dockerfiles
 * and other Vaults are not edited. The plan lists manual steps for them.
 */
export {
  executeFinish,
  continueFinish,
  type FinishOutcome,
  type FinishPorts,
  isOfDatabase,
  requireSameDatabase,
  type SkippedChange,
  recordEdits,
} from './execute.ts'
export { computedNames, lookupOf, lookupsOf, requestedSpellings } from './requested-spellings.ts'
export {
  type AirflowProcess,
  caselessKey,
  isSameData,
  type LookupChange,
  lookupChanges,
  resultOf,
  type Store,
  storeOf,
} from './lookups.ts'
export { isTest, podFilesIn, readingCode, withoutComments } from './reading-code.ts'
export { FinishError } from './errors.ts'
export type { FileAccess } from './file-access.ts'
export type { ManualStep, FileEdit, FinishPlan, FinishRows, SkippedLocation } from './finish-plan.ts'
export {
  connectsToServer,
  refersToPlenumFile,
  type Reach,
  reachableEntries,
  reachOf,
  readsOnlyHub,
} from './backend-reach.ts'
export { filesToEdit, planFinish } from './plan.ts'
export type { ValueConsumers } from './finish-plan.ts'
export { readAllRows, type RowEdit, rowEdit } from './rows.ts'
export { undoFinish, type UndoOutcome } from './undo.ts'
export {
  forgetUndo,
  listUndo,
  newUndoId,
  readUndo,
  type UndoIndex,
  type UndoListed,
  type UndoState,
  type UndoStore,
} from './undo-store.ts'
export { setVariable } from './dotenv-set.ts'
