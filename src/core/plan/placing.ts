/**
 * Decides where an entry has to be moved, copied or taken away, so that Vault has its original at one path and equal
 * copies at the others. Pure. The rest of the plan sees only the original, as if it were in its place already: a
 * generated password is therefore kept when its entry moves.
 *
 * Invariant: nothing is overwritten or deleted here unless it equals the original, or is a copy as Plenum wrote it.
 */
import { type EntryPaths, isCopy, isMarked, MOVED, writtenVersion, isUnchangedCopy } from '../../hub/index.ts'
import type { ActualEntry, Change, ChangePlace, Drift } from './plan.ts'

/** Finds the original among all that Vault has for one address. Unless one is handed over, the one at `path` counts first. */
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
  /** All that Vault has for this address. */
  readonly found: readonly ActualEntry[]
  readonly wanted: EntryPaths
  /** What the rest of the plan does to the original. */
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
    // After a move, the marks of a copy have to name the new original.
    (there === original || (moves.length === 0 && isEqual(there) && isFinished(there)))
  const kept = new Set(remains ? [wanted.path, ...copies] : [])
  const changes = [
    ...moves.map(({ path: from, version }) => change({ kind: 'move', path: wanted.path, from, version })),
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
