/**
 * Plans a clean-up: which rows in Airflow's database are emptied or deleted, which lines are removed from files, and
 * which steps are manual. Pure.
 *
 * Invariants:
 * - A value is removed only if three conditions hold. The value is verified to be in Vault. The programs that use it
 *   read from Vault (`readers.ts`). Its source still contains the imported value, which is checked by reading the
 *   source again and comparing keyed fingerprints.
 * - A row that contains binary data (`unreadable`) is skipped. Those bytes are missing from its parsed columns, so an
 *   undo could not restore them.
 * - Edits to text files must not change the meaning of the remaining content. The importers read the edited files
 *   again, and an edit that changes anything else is dropped.
 * - Fields shown to users (`diff`, messages, names) never contain a secret value. Anything that contains a secret is
 *   wrapped in `Sensitive`.
 */
import type { ImportedEntry } from '../read/selection.ts'
import {
  type ManualStep,
  type FinishInput,
  type FinishPlan,
  type FinishRows,
  ImportedValues,
  type SkippedLocation,
  skippedLocation,
  type SkippedLocationReason,
  locationKey,
  type VerifiedLocation,
} from './finish-plan.ts'
import { editorOf, instruction } from './places.ts'
import { stillReadOf } from './readers.ts'
import { type RowEdit, RowIndex, rowEdit } from './rows.ts'
import { planTexts } from './text-plan.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Returns the absolute paths of the files that a clean-up of these entries may edit. */
export function filesToEdit(entries: readonly ImportedEntry[]): string[] {
  const files = entries.flatMap(({ origins }) =>
    origins.flatMap((origin) => {
      const { place } = origin
      return place.kind === 'lines' && editorOf(origin) !== undefined
        ? [place, ...(place.parts ?? [])].map(({ file }) => file)
        : []
    }),
  )
  return [...new Set(files)].sort()
}

export function planFinish(input: FinishInput): FinishPlan {
  const { texts, rows } = input
  const { places, left } = removableLocations(input)
  const imported = new ImportedValues(input.imported, input.key)
  const rowPlan = planRows(places, imported, rows)
  const textPlan = planTexts(places, imported, texts)
  return {
    rows: rowPlan.rows,
    files: textPlan.files,
    byHand: [...manualStepsOf(places), ...textPlan.copies],
    left: [...left, ...rowPlan.left, ...textPlan.left],
  }
}

/**
 * Splits the source locations into those to clean up and those to skip. A location can be cleaned up if its value is in
 * Vault and the programs that use the value read from Vault.
 */
function removableLocations({ entries, isProven, pathOf, imported, readers, texts }: FinishInput): {
  readonly places: readonly VerifiedLocation[]
  readonly left: readonly SkippedLocation[]
} {
  const left: SkippedLocation[] = []
  // One environment variable may have been imported as several entries, such as `my_db` and `MY_DB`. The variable is
  // removed only if all of those entries are verified.
  const unverified = new Set<string | undefined>()
  const proven: ImportedEntry[] = []
  for (const entry of entries) {
    if (isProven(entry)) {
      proven.push(entry)
      continue
    }
    for (const origin of entry.origins) {
      unverified.add(locationKey(origin))
      left.push(skippedLocation({ entry, origin }, 'not-proven', NOT_VERIFIED))
    }
  }
  unverified.delete(undefined)
  const readBy = stillReadOf(imported, readers, [...(texts?.files.values() ?? []), ...(texts?.readers ?? [])])
  const reported = new Set<string>()
  const places = proven.flatMap((entry) =>
    entry.origins.flatMap((origin): VerifiedLocation[] => {
      if (unverified.has(locationKey(origin))) return []
      const reader = readBy({ entry, origin })
      if (reader === undefined) return [{ entry, origin, path: pathOf(entry) }]
      // The `env-file` and `compose` importers both read a `.env` file that is next to a compose file. Report each of
      // its lines only once.
      const key = locationKey(origin) ?? origin.where
      if (!reported.has(key))
        left.push({ ...skippedLocation({ entry, origin }, 'still-read', reader.text), name: reader.name })
      reported.add(key)
      return []
    }),
  )
  return { places, left }
}

const NOT_VERIFIED = 'could not verify that Vault has the same value'

function planRows(
  places: readonly VerifiedLocation[],
  imported: ImportedValues,
  rows: FinishRows | undefined,
): { readonly rows: readonly RowEdit[]; readonly left: readonly SkippedLocation[] } {
  const left: SkippedLocation[] = []
  const index = new RowIndex(rows?.now ?? [])
  const edits = places.flatMap((one): RowEdit[] => {
    const { place } = one.origin
    if (place.kind !== 'row' || rows === undefined) return []
    const row = index.find(place)
    const leave = (reason: SkippedLocationReason, text: string): RowEdit[] => {
      left.push(skippedLocation(one, reason, text))
      return []
    }
    if (row === undefined) return leave('gone', 'the row no longer exists')
    const reading = rows.read(row)
    if (reading.kind === 'blanked') return leave('gone', 'an earlier clean-up already emptied the row')
    const lister = row.table === 'variable' ? rows.listedAt?.(row.key) : undefined
    if (lister !== undefined) return leave('still-read', `${lister} lists the rows, and would not find it in Vault`)
    const isSame =
      reading.kind === 'found' &&
      reading.found.id === one.entry.id &&
      imported.of(reading.found) === imported.at(one.origin)
    if (!isSame) return leave('changed', 'the row changed after it was imported: import it again')
    if ((row.unreadable ?? []).length > 0)
      return leave('kept', `the row contains binary data, which ${plenum('import undo')} would be unable to restore`)
    return [rowEdit(row, one.entry.id, one.origin.where, rows.becomes(row))]
  })
  return { rows: edits, left }
}

function manualStepsOf(places: readonly VerifiedLocation[]): ManualStep[] {
  const groups = new Map<string, { where: Set<string>; ids: Set<string>; text: string }>()
  for (const { entry, origin } of places) {
    const { place } = origin
    if (place.kind === 'row' || editorOf(origin) !== undefined) continue
    const text = instruction(origin)
    const key = JSON.stringify(['file' in place ? place.file : place.kind, text])
    const group = groups.get(key) ?? { where: new Set(), ids: new Set(), text }
    groups.set(key, group)
    group.where.add(origin.where)
    group.ids.add(entry.id)
  }
  return [...groups.values()].map(({ where, ids, text }) => ({ where: [...where], ids: [...ids], text }))
}
