/** An undo returns the project to its values from before the adoption. This warns of those that Vault has replaced since. */
import { type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { readChangeRecord } from '../../hub/change-records.ts'
import { RENAMED_FROM, SOURCE } from '../../hub/index.ts'
import { someOf } from './model/step.ts'

/** `since` is the time of the adoption, in Unix ms. */
export function warnOfOldValues(entries: readonly Entry[], since: number, observer: Observer): void {
  const changed = (how: 'replaced' | 'removed'): string =>
    someOf(entries.filter((entry) => changeOf(entry, since) === how).map(titleOf))
  const [replaced, removed] = [changed('replaced'), changed('removed')]
  if (replaced !== '')
    warn(
      observer,
      `Vault has a newer value of ${replaced}: after the undo, the project uses the one from before adopt`,
      'Vault keeps the newer value; `plenum show ID --reveal FIELD` prints it while plenum.yaml exists',
    )
  if (removed !== '') warn(observer, `the undo brings back what was removed from Vault since adopt: ${removed}`)
}

function changeOf({ stored }: Entry, since: number): 'replaced' | 'removed' | undefined {
  const [oldest, newest] = [stored?.versions[0], stored?.versions.at(-1)]
  const marks = stored?.customMetadata ?? {}
  if (oldest === undefined || newest === undefined || marks[SOURCE] !== 'import') return undefined
  if (!isLive(stored)) {
    const isNewId = RENAMED_FROM in marks && oldest.createdAt > since
    return !isNewId && (newest.deletedAt ?? Infinity) > since ? 'removed' : undefined
  }
  // A rename writes the same value again, and records when it was first written.
  const { version, createdAt } = newest
  const written = readChangeRecord(marks, { action: 'write', version, at: createdAt })?.origin?.at ?? createdAt
  return version > 1 && written > since ? 'replaced' : undefined
}
