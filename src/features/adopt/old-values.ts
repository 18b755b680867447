/**
 * Warns about values that changed in Vault after `plenum adopt`. `--undo` would put the outdated values back into the
 * project's files.
 */
import { type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { readChangeRecord } from '../../hub/change-records.ts'
import { RENAMED_FROM, SOURCE } from '../../hub/index.ts'
import { someOf } from './model/step.ts'

/** Warns about entries that were replaced or removed after `since`, the time of the adoption in Unix milliseconds. */
export function warnOfOldValues(entries: readonly Entry[], since: number, observer: Observer): void {
  const changed = (how: 'replaced' | 'removed'): string =>
    someOf(entries.filter((entry) => changeOf(entry, since) === how).map(titleOf))
  const [replaced, removed] = [changed('replaced'), changed('removed')]
  if (replaced !== '')
    warn(
      observer,
      `Vault has a newer value for ${replaced}; after the undo, the project will use the value from before the adoption`,
      'the newer value remains in Vault; to see it, run `plenum show ID --reveal FIELD` before plenum.yaml is removed',
    )
  if (removed !== '')
    warn(observer, `the undo will restore values that were removed from Vault after the adoption: ${removed}`)
}

function changeOf({ stored }: Entry, since: number): 'replaced' | 'removed' | undefined {
  const [oldest, newest] = [stored?.versions[0], stored?.versions.at(-1)]
  const marks = stored?.customMetadata ?? {}
  if (oldest === undefined || newest === undefined || marks[SOURCE] !== 'import') return undefined
  if (!isLive(stored)) {
    const isNewId = RENAMED_FROM in marks && oldest.createdAt > since
    return !isNewId && (newest.deletedAt ?? Infinity) > since ? 'removed' : undefined
  }
  // Renaming an entry writes a new version without changing the value. So prefer the original write time, which is
  // saved in the version's change record.
  const { version, createdAt } = newest
  const written = readChangeRecord(marks, { action: 'write', version, at: createdAt })?.origin?.at ?? createdAt
  return version > 1 && written > since ? 'replaced' : undefined
}
