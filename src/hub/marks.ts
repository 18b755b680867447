/**
 * The marks by which Plenum knows its own secrets in Vault: keys of KV v2 `custom_metadata`. They lie with the secret,
 * so there is no state file.
 *
 * Invariant: what others put into custom_metadata stays; Plenum's own keys are replaced as a whole.
 */
import { LOGIN } from './login-mark.ts'

export const MANAGED_BY = 'managed-by'
export const HUB = 'hub'
export const PROJECT = 'project'
export const OWNER = 'owner'
/** The version that Plenum wrote last. A newer one means somebody else wrote. */
export const WRITTEN_VERSION = 'plenum-version'
/**
 * `import` or `sync`: the value came from elsewhere and Vault may hold the only copy. Such an entry is declared
 * `external` or not at all, and is never deleted because it is not declared.
 */
export const SOURCE = 'source'
export type MarkedSource = 'import' | 'sync'

/** Set while a copy of a history still has to get its `delete_version_after`, so that a second run knows. */
export const TIMER_DUE = 'plenum-timer-due'

/** What the last promotion did; `features/promote/record.ts` has the format. */
export const PROMOTED = 'plenum-promoted'
/** The number of older versions that an import is writing. It is removed when all of them are written. */
export const IMPORT_VERSIONS = 'plenum-import-versions'

/** `rename 3 7`: that command is writing older versions after version 3, and has the current value at version 7. */
export const HISTORY_OPEN = 'plenum-history-open'

/** The fields that `plenum set` changed in one checkout's files; `core/replaced/pending-set.ts` has the format. */
export const PENDING_SET = 'plenum-set'

/** The id that an entry had before its last rename. */
export const RENAMED_FROM = 'plenum-renamed-from'

/** The keys of change records begin with this; `change-records.ts` has the format. */
export const CHANGE_PREFIX = 'plenum-change-'

export function isChangeRecord(key: string): boolean {
  return key.startsWith(CHANGE_PREFIX)
}

/** Plenum's keys; whatever else stands in custom_metadata is somebody else's. */
export const OWN_KEYS: readonly string[] = [MANAGED_BY, HUB, PROJECT, OWNER, WRITTEN_VERSION, SOURCE]

export type CustomMetadata = Readonly<Record<string, string>>

const PLENUM = 'plenum'

interface Ownership {
  readonly hub: string
  readonly project: string
  readonly owner: string | undefined
  /** Default: the value comes from plenum.yaml. */
  readonly source?: MarkedSource | undefined
}

/** What Plenum writes to custom_metadata, except the version. Vault refuses empty values there. */
export function marksOf({ hub, project, owner, source }: Ownership): CustomMetadata {
  const named = owner === undefined || owner === '' ? {} : { [OWNER]: owner }
  const from = source === undefined ? {} : { [SOURCE]: source }
  return { [MANAGED_BY]: PLENUM, [HUB]: hub, [PROJECT]: project, ...named, ...from }
}

export function isMarkedFor(metadata: CustomMetadata, hub: string): boolean {
  return isMarked(metadata) && metadata[HUB] === hub
}

export function isMarked(metadata: CustomMetadata): boolean {
  return metadata[MANAGED_BY] === PLENUM
}

/**
 * Whether the value came from an import or sync. Vault may then hold the only copy, so the entry is never deleted for
 * not being declared.
 */
export function isBroughtIn(metadata: CustomMetadata): boolean {
  return metadata[SOURCE] !== undefined
}

/** False if no apply has taken over the entry: it was written as an external one, or by another program. */
export function wasApplied(metadata: CustomMetadata): boolean {
  return metadata[WRITTEN_VERSION] !== undefined && !isBroughtIn(metadata)
}

export const UI_SOURCE = 'ui'

/** Whether the entry was created in this hub's web UI. */
export function isFromUi(metadata: CustomMetadata, hub: string): boolean {
  return metadata[SOURCE] === UI_SOURCE && isMarkedFor(metadata, hub)
}

/** The version that Plenum wrote last; undefined when there is no mark or it is no number. */
export function writtenVersion(metadata: CustomMetadata): number | undefined {
  const text = metadata[WRITTEN_VERSION]
  return text !== undefined && /^[1-9]\d{0,14}$/.test(text) ? Number(text) : undefined
}

/**
 * Says so if a command stopped while it wrote a history, oldest version first: the newest may then be an old value.
 * A later `set` or rotation ends that.
 */
export function interruptedHistory(metadata: CustomMetadata, version: number): string | undefined {
  if (writtenVersion(metadata) === version) return undefined
  const [, writer, after, until] = /^(rename|restore) (\d+) (\d+)$/.exec(metadata[HISTORY_OPEN] ?? '') ?? []
  if (version > Number(after) && version < Number(until))
    return `its ${writer} was interrupted, so version ${version} may be an old value`
  const [, from, follows] = /^1 (\S+) \d+ (\d+) open$/.exec(metadata[PROMOTED] ?? '') ?? []
  const isPromoting = from !== undefined && version > Number(follows)
  if (!isPromoting && !(version <= Number(metadata[IMPORT_VERSIONS]))) return undefined
  const command = isPromoting ? `promotion from ${from}` : 'import'
  return `its ${command} was interrupted, so version ${version} may be an old value`
}

/** The custom_metadata to write: what others put there stays, Plenum's own keys are replaced as a whole. */
export function mergeMarks(present: CustomMetadata, marks: CustomMetadata, version: number): CustomMetadata {
  const kept = Object.entries(present).filter(([key]) => !OWN_KEYS.includes(key))
  return Object.fromEntries([...kept, ...Object.entries(marks), [WRITTEN_VERSION, String(version)]])
}

/** On a copy: the path of the original that Plenum keeps it equal to. */
const COPY_OF = 'plenum-copy-of'

/** On a copy that was the original before a move. */
export const MOVED = 'plenum-moved'

export function isCopy(metadata: CustomMetadata): boolean {
  return metadata[COPY_OF] !== undefined
}

/** Whether nobody has written to a copy since Plenum did. One without a version in its marks is still being made. */
export function isUnchangedCopy(metadata: CustomMetadata, version: number): boolean {
  return isCopy(metadata) && (writtenVersion(metadata) ?? version) === version
}

/** The path of a copy's original. */
export function copiedFrom(metadata: CustomMetadata): string | undefined {
  return metadata[COPY_OF]
}

export function isCopyOf(metadata: CustomMetadata, original: string): boolean {
  return metadata[COPY_OF] === original
}

/** The whole custom_metadata of a copy. Without a version, the copy is still being made. */
export function copyMarks(hub: string, original: string, version?: number): CustomMetadata {
  const written = version === undefined ? {} : { [WRITTEN_VERSION]: String(version) }
  return { [MANAGED_BY]: PLENUM, [HUB]: hub, [COPY_OF]: original, ...written }
}

/** The keys in which `plenum sync` names versions; `features/sync/model/record.ts` says what they mean. */
export const SYNC_VERSION = 'sync-version'
export const SYNC_HELD = 'sync-held'
export const SYNC_CLAIM: RegExp = /^sync-claim-(?<version>[1-9]\d{0,14})-/

/** The custom_metadata of an entry at its new path, where its versions have numbers that are higher by `shift`. */
export function movedMarks(metadata: CustomMetadata, shift: number): CustomMetadata {
  const shifted = (version: string): string => String(Math.max(0, Number(version) + shift))
  return Object.fromEntries(
    Object.entries(metadata).flatMap(([key, value]) => {
      if ([WRITTEN_VERSION, SYNC_VERSION, SYNC_HELD].includes(key)) return [[key, shifted(value)]]
      if (key === LOGIN) return [[key, value.replace(/\d+$/, shifted)]]
      if (!SYNC_CLAIM.test(key)) return [[key, value]]
      const claim = key.replace(/\d+/, shifted)
      return SYNC_CLAIM.test(claim) ? [[claim, value]] : []
    }),
  )
}
