/**
 * Cleans up after a verified move into Vault: removes what was left behind in rows of Airflow's database and in lines
 * of `.env` and compose files. A secret that stays there is a silent fallback: on the day Vault is down, Airflow uses
 * it without a word, with whatever value it had then.
 *
 *   planFinish       decides what to remove, given the entries that are proven to be in Vault, who reads them, and the
 *                    sources as they are now
 *   carryOutFinish   carries a plan out: undo record in Vault -> one database transaction -> files
 *   continueFinish   continues a clean-up that was interrupted
 *   undoFinish       puts back everything that is still as the clean-up left it
 *   forgetUndo       removes an undo record for good
 *
 * Nothing here asks the user: the caller shows the plan and asks. Exports, settings files, chart values, Dockerfiles
 * and other Vaults are not edited; the plan says what a person has to do with them.
 */
export {
  executeFinish,
  continueFinish,
  type FinishOutcome,
  type FinishPorts,
  isOfDatabase,
  requireSameDatabase,
  type Unsettled,
} from './execute.ts'
export { computedNames, lookupOf, lookupsOf, spellingsAsked } from './requested-spellings.ts'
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
export type { ByHand, FileEdit, FinishPlan, FinishRows, LeftPlace } from './finish-plan.ts'
export {
  asksServer,
  kwargsIn,
  namesOwnFile,
  OLD_SECRET,
  type Reach,
  reached,
  reachOf,
  readsOnlyHub,
} from './backend-reach.ts'
export { filesToEdit, planFinish } from './plan.ts'
export type { Readers } from './finish-plan.ts'
export { readAllRows } from './rows.ts'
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
