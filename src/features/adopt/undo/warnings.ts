/** Tells the user which values an undo keeps for the project, and which it cannot. */
import { type Entry, titleOf } from '../../../core/entries/entry.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { someOf } from '../model/step.ts'
import { fieldTexts, type Versions } from './model/outdated.ts'
import type { Outcome } from './model/treatment.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** The titles of entries by outcome, and the paths of files under `required` and `emptied`. */
export type Warnings = Map<Outcome | 'required' | 'emptied', string[]>

const WARNINGS = {
  kept: (ids: string) =>
    `Vault has a newer value for ${ids}; the undo writes it to an env file, so that the project keeps getting it`,
  replaced: (ids: string) =>
    `Vault has a newer value for ${ids}, which the undo cannot write to a private env file, so the project will not get it`,
  required: (files: string) => `after the undo, ${files} takes a newer value from a variable that only your .env has`,
  emptied: (files: string) => `the undo leaves the secrets that were replaced empty in ${files}`,
  row: (ids: string) => `after the undo, tasks will get rows in Airflow's database that differ from Vault: ${ids}`,
  unchecked: (ids: string) => `after the undo, tasks will get these entries only if their rows still exist: ${ids}`,
  removed: (ids: string) => `the undo will restore values that were removed from Vault after the adoption: ${ids}`,
  added: (ids: string) => `after the undo, Airflow will not get entries that were added to Vault: ${ids}`,
}
const exportHint = (): string =>
  `the values remain in Vault; to save them, run ${plenum('export')} before plenum.yaml is removed`
const hints = () => ({
  kept: "an AIRFLOW_CONN_ or AIRFLOW_VAR_ variable overrides what you save under the same ID in Airflow's UI",
  replaced: `the values remain in Vault; ${plenum('show ID --reveal FIELD')} prints one while plenum.yaml exists`,
  required: 'teammates and CI need that variable too, so review the diff before you commit it',
  emptied:
    'fill in the current values if anything reads them there. Other fields that changed, such as a login, have their old values',
  row: `to keep Vault's values, save them in Airflow's UI; ${plenum('show ID --reveal FIELD')} prints one`,
  unchecked: exportHint(),
  removed: "each returns only if a restored file or Airflow's database has it",
  added: exportHint(),
})

export function tellWarnings(warnings: Warnings, observer: Observer): void {
  for (const [kind, subjects] of warnings) warn(observer, WARNINGS[kind](someOf(subjects)), hints()[kind])
}

/** Names a connection's changed fields, because a rotation may change the login along with the password. */
export function titleWithChanges(entry: Entry, { current, adopted }: Versions): string {
  if (entry.kind !== 'connection' || current === undefined || adopted === undefined) return titleOf(entry)
  const [was, is] = [fieldTexts(adopted), fieldTexts(current)]
  const changed = [...new Set([...was.keys(), ...is.keys()])].filter((key) => was.get(key) !== is.get(key))
  return changed.length === 0 ? titleOf(entry) : `${titleOf(entry)} (${someOf(changed.toSorted())})`
}
