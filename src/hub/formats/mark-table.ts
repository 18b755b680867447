/**
 * The table of Plenum's custom_metadata keys: which versions each key names, and what a copy of the entry does to it.
 * Every key in `marks.ts` needs a row. Pure.
 *
 * Invariant: after a copy, a mark describes the same value as before. If that version was not copied, the mark names
 * version 0, which proves nothing.
 */
import { LOGIN } from './login-mark.ts'
import {
  CHANGE_PREFIX,
  COPY_OF,
  type CustomMetadata,
  FROM_BACKEND,
  HISTORY_OPEN,
  IMPORT_VERSIONS,
  MOVED,
  OWN_KEYS,
  PENDING_SET,
  PROMOTED,
  RECOVERING,
  RENAMED_FROM,
  RENAMING_TO,
  REVOKED_VERSION,
  SYNC_CLAIM,
  SYNC_DIGEST,
  SYNC_HELD,
  SYNC_VERSION,
  TIMER_DUE,
  WRITTEN_VERSION,
  SPLIT,
} from './marks.ts'

/** `move` is a rename or a move to another team. `restore` recreates an entry from a backup. */
export type CopyKind = 'move' | 'restore' | 'promote'

/** `create` writes an entry's first version. */
type Change = 'create' | 'set' | 'rename'

interface Mark {
  /** The key, or a pattern for a family of keys. */
  readonly key: string | RegExp
  /** The copies that take the mark along. All others drop it. */
  readonly copiedBy: readonly CopyKind[]
  /** The positions of the entry's version numbers among the words of the value, or `key` for a number in the key. */
  readonly versions?: readonly number[] | 'key'
  /** Whether the mark can announce a version that is not written yet. */
  readonly announces?: true
  /** The changes to a single entry that add the mark, and must first check that it fits. */
  readonly addedBy?: readonly Change[]
}

const EVERY_COPY = ['move', 'restore', 'promote'] as const
const SAME_ENVIRONMENT = ['move', 'restore'] as const

/** The first matching row applies. A key without a row is the user's, and is always copied. */
export const MARKS: readonly Mark[] = [
  ...OWN_KEYS.filter((key) => key !== WRITTEN_VERSION).map(
    (key): Mark => ({ key, copiedBy: EVERY_COPY, addedBy: ['create'] }),
  ),
  { key: WRITTEN_VERSION, copiedBy: SAME_ENVIRONMENT, versions: [0], addedBy: ['create', 'set', 'rename'] },
  { key: RENAMED_FROM, copiedBy: EVERY_COPY, addedBy: ['rename'] },
  { key: RENAMING_TO, copiedBy: [] },
  { key: PENDING_SET, copiedBy: SAME_ENVIRONMENT, addedBy: ['set'] },
  { key: LOGIN, copiedBy: SAME_ENVIRONMENT, versions: [1] },
  // Word 2 is a version in the other environment.
  { key: PROMOTED, copiedBy: SAME_ENVIRONMENT, versions: [3] },
  { key: IMPORT_VERSIONS, copiedBy: SAME_ENVIRONMENT, versions: [0], announces: true },
  // A restore uses these two for its own progress.
  { key: HISTORY_OPEN, copiedBy: ['move'], versions: [1, 2], announces: true, addedBy: ['rename'] },
  { key: RECOVERING, copiedBy: [] },
  // A copy has no revoked version.
  { key: REVOKED_VERSION, copiedBy: [] },
  { key: TIMER_DUE, copiedBy: ['move'] },
  { key: COPY_OF, copiedBy: SAME_ENVIRONMENT },
  { key: FROM_BACKEND, copiedBy: SAME_ENVIRONMENT },
  { key: MOVED, copiedBy: SAME_ENVIRONMENT },
  { key: SPLIT, copiedBy: SAME_ENVIRONMENT, versions: [0] },
  { key: SYNC_DIGEST, copiedBy: SAME_ENVIRONMENT },
  { key: SYNC_VERSION, copiedBy: SAME_ENVIRONMENT, versions: [0] },
  { key: SYNC_HELD, copiedBy: SAME_ENVIRONMENT, versions: [0] },
  { key: SYNC_CLAIM, copiedBy: SAME_ENVIRONMENT, versions: 'key', announces: true },
  // `core/store` writes a new change record for each copied version.
  { key: new RegExp(`^${CHANGE_PREFIX}`), copiedBy: [] },
  // The marks of newer releases.
  { key: /^(?:sync|plenum)-/, copiedBy: SAME_ENVIRONMENT },
]

/** The number that each copied version has in the copy, by its number in the source. Includes the newest version. */
export type VersionMap = ReadonlyMap<number, number>

/**
 * Maps the `source` versions, oldest first, to a copy that ends at version `newest`. `present` has the numbers of the
 * first versions, if an earlier run copied them.
 */
export function versionMap(source: readonly number[], newest: number, present: readonly number[] = []): VersionMap {
  return new Map(source.map((version, at) => [version, present[at] ?? newest - (source.length - 1 - at)]))
}

/** Returns the custom_metadata that a copy takes from its source. */
export function copiedMarks(source: CustomMetadata, kind: CopyKind, map: VersionMap = new Map()): CustomMetadata {
  return Object.fromEntries(
    Object.entries(source).flatMap(([key, value]) => {
      const mark = MARKS.find((one) => (typeof one.key === 'string' ? one.key === key : one.key.test(key)))
      if (mark === undefined) return [[key, value]]
      if (!mark.copiedBy.includes(kind)) return []
      const { versions = [] } = mark
      if (versions === 'key') {
        const version = renumbered(/\d+/.exec(key)?.[0] ?? '', mark, map)
        return version === 0 ? [] : [[key.replace(/\d+/, String(version)), value]]
      }
      const words = value.split(' ').map((word, at) => (versions.includes(at) ? renumbered(word, mark, map) : word))
      return [[key, words.join(' ')]]
    }),
  )
}

function renumbered(text: string, { announces }: Mark, map: VersionMap): number {
  if (!/^[1-9]\d{0,14}$/.test(text)) return 0
  const version = Number(text)
  const newest = Math.max(0, ...map.keys())
  return announces && version > newest ? (map.get(newest) ?? 0) + version - newest : (map.get(version) ?? 0)
}

export function marksAddedBy(change: Change): string[] {
  return MARKS.flatMap(({ key, addedBy = [] }) => (typeof key === 'string' && addedBy.includes(change) ? key : []))
}
