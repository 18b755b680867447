/**
 * Decides what a clean-up does: which rows of Airflow's database are emptied or deleted, which lines of files are
 * removed, and what is left to people. Pure.
 *
 * Invariants:
 * - A value is removed only if it is proven to be in Vault, the programs that read it ask Vault (`readers.ts`), and its
 *   source still holds what was imported (compared by keyed fingerprint with a new reading).
 * - A row with bytes that are not text (`unreadable`) is left: its columns do not hold those bytes, so nobody could put
 *   them back.
 * - In text sources everything that stays means the same as before: the importers read the edited files once more, and
 *   an edit that changes anything else is not made.
 * - What people are shown (`diff`, texts, names) holds no secret value; what holds one is wrapped in `Sensitive`.
 */
import type { ImportedEntry } from '../read/selection.ts'
import {
  type ByHand,
  type FinishInput,
  type FinishPlan,
  type FinishRows,
  ImportedValues,
  type LeftPlace,
  leftPlace,
  type LeftReason,
  placeKey,
  type ProvenPlace,
} from './finish-plan.ts'
import { editorOf, instruction } from './places.ts'
import { stillReadOf } from './readers.ts'
import { type RowEdit, RowIndex, rowEdit } from './rows.ts'
import { planTexts } from './text-plan.ts'

/** Absolute paths of the files that a clean-up of these entries may edit. */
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
  const { places, left } = goingPlaces(input)
  const imported = new ImportedValues(input.imported, input.key)
  const rowPlan = planRows(places, imported, rows)
  const textPlan = planTexts(places, imported, texts)
  return {
    rows: rowPlan.rows,
    files: textPlan.files,
    byHand: [...byHandOf(places), ...textPlan.copies],
    left: [...left, ...rowPlan.left, ...textPlan.left],
  }
}

/**
 * Separates the places that may be cleaned up (the value is in Vault, and its readers ask Vault) from those that are
 * left.
 */
function goingPlaces({ entries, isProven, pathOf, imported, readers, texts }: FinishInput): {
  readonly places: readonly ProvenPlace[]
  readonly left: readonly LeftPlace[]
} {
  const left: LeftPlace[] = []
  // One variable may have become several entries, one for each spelling of its id. It is removed only if all of them
  // are proven.
  const unproven = new Set<string | undefined>()
  const proven: ImportedEntry[] = []
  for (const entry of entries) {
    if (isProven(entry)) {
      proven.push(entry)
      continue
    }
    for (const origin of entry.origins) {
      unproven.add(placeKey(origin))
      left.push(leftPlace({ entry, origin }, 'not-proven', NOT_PROVEN))
    }
  }
  unproven.delete(undefined)
  const readBy = stillReadOf(imported, readers, [...(texts?.files.values() ?? []), ...(texts?.readers ?? [])])
  const reported = new Set<string>()
  const places = proven.flatMap((entry) =>
    entry.origins.flatMap((origin): ProvenPlace[] => {
      if (unproven.has(placeKey(origin))) return []
      const reader = readBy({ entry, origin })
      if (reader === undefined) return [{ entry, origin, path: pathOf(entry) }]
      // Where a `.env` lies beside a compose file, two importers find the same place. It is reported once.
      const key = placeKey(origin) ?? origin.where
      if (!reported.has(key))
        left.push({ ...leftPlace({ entry, origin }, 'still-read', reader.text), name: reader.name })
      reported.add(key)
      return []
    }),
  )
  return { places, left }
}

const NOT_PROVEN = 'it was not proven to be in Vault as it is here'

function planRows(
  places: readonly ProvenPlace[],
  imported: ImportedValues,
  rows: FinishRows | undefined,
): { readonly rows: readonly RowEdit[]; readonly left: readonly LeftPlace[] } {
  const left: LeftPlace[] = []
  const index = new RowIndex(rows?.now ?? [])
  const edits = places.flatMap((one): RowEdit[] => {
    const { place } = one.origin
    if (place.kind !== 'row' || rows === undefined) return []
    const row = index.find(place)
    const leave = (reason: LeftReason, text: string): RowEdit[] => {
      left.push(leftPlace(one, reason, text))
      return []
    }
    if (row === undefined) return leave('gone', 'the row is gone')
    const reading = rows.read(row)
    if (reading.kind === 'blanked') return leave('gone', 'an earlier clean-up emptied the row')
    const isSame =
      reading.kind === 'found' &&
      reading.found.id === one.entry.id &&
      imported.of(reading.found) === imported.at(one.origin)
    if (!isSame) return leave('changed', 'the row was changed since it was imported: import it again')
    if ((row.unreadable ?? []).length > 0)
      return leave('kept', 'it holds bytes that are not text and could not be put back')
    return [rowEdit(row, one.entry.id, one.origin.where, rows.becomes(row))]
  })
  return { rows: edits, left }
}

function byHandOf(places: readonly ProvenPlace[]): ByHand[] {
  const groups = new Map<string, { where: Set<string>; ids: Set<string>; text: string }>()
  for (const { entry, origin } of places) {
    const { place } = origin
    if (place.kind === 'row' || editorOf(origin) !== undefined) continue
    const text = instruction(origin)
    const key = JSON.stringify([place.kind === 'vault' ? 'vault' : place.file, text])
    const group = groups.get(key) ?? { where: new Set(), ids: new Set(), text }
    groups.set(key, group)
    group.where.add(origin.where)
    group.ids.add(entry.id)
  }
  return [...groups.values()].map(({ where, ids, text }) => ({ where: [...where], ids: [...ids], text }))
}
