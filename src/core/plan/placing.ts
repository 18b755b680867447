/**
 * Plans the moves, copies and deletions that put an entry at the right paths. An entry is stored once for its owner
 * (the original), and may have identical copies for other teams. Pure.
 *
 * The rest of the planner sees only the original, as if it were already at its new path. A moved entry therefore does
 * not look new, and keeps its generated password.
 *
 * Invariant: this module overwrites or deletes data in only two cases. Either the data equals the original, or the data
 * is a copy that has not changed since Plenum wrote it.
 */
import { type EntryPaths, isCopy, isMarked, MOVED, writtenVersion, isUnchangedCopy } from '../../hub/index.ts'
import type { ActualEntry, Change, ChangePlace, Drift } from './plan.ts'

/**
 * Finds the owner's entry, as opposed to its copies, among stored entries with the same kind and ID. Prefers an entry
 * that was transferred with `--hand-over`, then the entry at `path`.
 */
export function originalOf(found: readonly ActualEntry[], path: string | undefined): ActualEntry | undefined {
  const originals = found.filter((one) => !one.deleted && !isCopy(one.metadata))
  return (
    originals.find((one) => one.isHandedOver) ??
    originals.find((one) => one.path === path) ??
    originals.find((one) => one.managed) ??
    originals[0]
  )
}

export interface Placing extends Pick<ActualEntry, 'kind' | 'address'> {
  /** All entries in Vault with this kind and ID. */
  readonly found: readonly ActualEntry[]
  readonly wanted: EntryPaths
  /** The action that the rest of the plan takes on the entry itself, as opposed to its copies. */
  readonly action: Change['action'] | undefined
  readonly overwrite: boolean
}

export interface Placed {
  readonly changes: readonly Change[]
  readonly drifted: readonly Drift[]
}

export function placeEntry({ kind, address, found, wanted, action, overwrite }: Placing): Placed {
  const original = originalOf(found, wanted.path)
  const at = new Map(found.map((one) => [one.path, one]))
  const others = found.filter((one) => !one.deleted && one !== original)
  const isEqual = (one: ActualEntry): boolean => one.digest !== undefined && one.digest === original?.digest
  const inTheWay = overwrite
    ? []
    : others.filter((one) => isOfOtherHub(one) || !(isEqual(one) || isUnchangedCopy(one.metadata, one.version)))
  const drifted = inTheWay.map(driftOf)
  const isFree = (path: string): boolean => inTheWay.every((one) => one.path !== path)
  if (!isFree(wanted.path)) return { changes: [], drifted }

  const change = (place: ChangePlace): Change => {
    const there = at.get(place.path)
    const write = there === undefined || there.deleted ? 'create' : 'update'
    return {
      action: place.kind === 'surplus' ? 'delete' : write,
      kind,
      address,
      cas: there?.version ?? 0,
      fields: [],
      place,
    }
  }
  const isRewritten = action === 'create' || action === 'update'
  const remains = isRewritten || (original !== undefined && action !== 'delete')
  const copies = remains ? (wanted.copies ?? []) : []
  const moves = original === undefined || original.path === wanted.path ? [] : [original]
  const isUpToDate = (there: ActualEntry | undefined): boolean =>
    !isRewritten &&
    there !== undefined &&
    !there.deleted &&
    // After an entry moves, every copy is rewritten, because a copy's metadata must point to the entry's new path.
    (there === original || (moves.length === 0 && isEqual(there) && isFinished(there)))
  const kept = new Set(remains ? [wanted.path, ...copies] : [])
  const changes = [
    ...moves.map(({ path: from, version, formerId }) =>
      change({ kind: 'move', path: wanted.path, from, version, ...(formerId && { formerId }) }),
    ),
    ...copies
      .filter((path) => isFree(path) && !isUpToDate(at.get(path)))
      .map((path) => change({ kind: 'copy', path, from: wanted.path })),
    ...[...moves, ...others]
      .filter(({ path }) => isFree(path) && !kept.has(path))
      .map((one) => {
        const endsMove = one !== original && (MOVED in one.metadata || !isCopy(one.metadata))
        return change({ kind: 'surplus', path: one.path, ...(endsMove ? { endsMove } : {}) })
      }),
  ]
  return { changes, drifted }
}

function isFinished({ metadata, version }: ActualEntry): boolean {
  return isCopy(metadata) && writtenVersion(metadata) === version
}

function isOfOtherHub({ managed, metadata }: ActualEntry): boolean {
  return !managed && isMarked(metadata)
}

function driftOf(one: ActualEntry): Drift {
  const { kind, address, path, version, changedAt, managed } = one
  const reason = managed ? 'changed' : isOfOtherHub(one) ? 'other-hub' : 'foreign'
  return { kind, address, path, reason, version, changedAt, fields: [] }
}
