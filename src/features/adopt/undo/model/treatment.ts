/**
 * Decides what an undo does about one entry, so that the project keeps the value that Vault has now. Pure.
 *
 * The first rule that applies decides:
 *
 * 1. Variables under `env_vars` get their current values, if the undo may write them. That settles the entry, unless it
 *    is a connection or variable that also left an `AIRFLOW_CONN_` or `AIRFLOW_VAR_` line.
 * 2. If Airflow's database will have the current value, nothing is needed.
 * 3. If the undo cannot write the value, it warns of any change since the adoption.
 * 4. A connection or variable that left a file, or was replaced, gets its current value in an env file.
 * 5. An entry that was added after the adoption is lost to Airflow, and the undo warns of that.
 */
import type { DeclaredEntry } from '../../../../hub/index.ts'

/** What became of an entry in Vault after the adoption. */
export type Change = 'replaced' | 'removed' | 'added'

/** How an entry compares with the row in Airflow's database that it follows. */
export type RowState = 'equal' | 'differs' | 'unread'

/** What the user is told about an entry. `kept` means that the project keeps getting a newer value. */
export type Outcome = Change | 'kept' | 'row' | 'unchecked'

export interface EntryFacts {
  readonly kind: DeclaredEntry['kind']
  /** Whether Vault's values may go into the project's files at all. */
  readonly mayWrite: boolean
  readonly isLive: boolean
  /** Whether the entry has the mark that adopt and import leave. */
  readonly isImported: boolean
  readonly change: Change | undefined
  /** Whether `env_vars` or `airflow.options` lists it. */
  readonly isListed: boolean
  /** Whether the adoption took it out of a file. */
  readonly wasInFile: boolean
  /** Whether the restored files set its `AIRFLOW_CONN_` or `AIRFLOW_VAR_` variable, which overrides a row. */
  readonly isInEnvironment: boolean
  /** Whether the undo writes its current value to a row. */
  readonly getsRowBack: boolean
  readonly row: RowState | undefined
}

export interface Treatment {
  /** Whether to write the variables under `env_vars`. */
  readonly writesListed: boolean
  /** `write` means the variables that Airflow's lookup reads. A change is only reported. */
  readonly action: 'none' | 'write' | Change
}

export function treatmentOf(facts: EntryFacts): Treatment {
  const writesListed = facts.mayWrite && facts.isListed && facts.isLive
  const isSettled = writesListed && (facts.kind === 'secret' || !facts.wasInFile)
  return { writesListed, action: isSettled ? 'none' : actionOf(facts) }
}

function actionOf(facts: EntryFacts): Treatment['action'] {
  const { kind, mayWrite, isImported, wasInFile } = facts
  const change = knownChange(facts)
  if (isInDatabase(facts)) return 'none'
  if (!mayWrite || kind === 'secret' || !facts.isLive) return change ?? 'none'
  if (change !== undefined || wasInFile) return 'write'
  return isImported ? 'none' : 'added'
}

/** The change of an entry without the import mark is a guess, which counts only if no value can be written. */
function knownChange({ row, change, isImported, mayWrite }: EntryFacts): Change | undefined {
  if (row === 'differs') return 'replaced'
  return isImported || !mayWrite ? change : undefined
}

function isInDatabase(facts: EntryFacts): boolean {
  if (facts.wasInFile || facts.isInEnvironment) return false
  return facts.row === 'equal' || (facts.getsRowBack && knownChange(facts) !== 'removed')
}

/** If the undo does not keep the value of an entry that no file had, tasks get its row. The warning then says so. */
export function reportedOutcome(outcome: Outcome, { wasInFile, isListed, row }: EntryFacts): Outcome {
  if (outcome === 'kept' || wasInFile || isListed) return outcome
  if (row === 'differs') return 'row'
  return row === 'unread' ? 'unchecked' : outcome
}
