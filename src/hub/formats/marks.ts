/**
 * The KV v2 `custom_metadata` keys that identify the secrets that Plenum manages. The code calls these keys "marks".
 * They are stored with each secret, so Plenum needs no state file. `mark-table.ts` says how each key is copied.
 *
 * Invariant: other keys in custom_metadata are preserved, and Plenum's keys are always replaced together.
 */

export const MANAGED_BY = 'managed-by'
export const HUB = 'hub'
export const PROJECT = 'project'
export const OWNER = 'owner'
/** The metadata key for the last version that Plenum wrote. Any newer version was written outside Plenum. */
export const WRITTEN_VERSION = 'plenum-version'
/**
 * The metadata key for the origin of a value that did not come from plenum.yaml. The origin is `import`, `sync`,
 * `command`, `ui` or `airflow`. An entry with this key is either declared `external` or not declared at all. Plenum keeps the entry in both
 * cases, because Vault may have the only copy of the value.
 */
export const SOURCE = 'source'
/** `sync` marks a copy of a row that was saved in Airflow. */
export type MarkedSource = 'import' | 'sync'

/**
 * This metadata key is set after an entry's versions have been copied, until its `delete_version_after` setting is
 * copied too. After an interruption, the key tells the next run to apply that setting.
 */
export const TIMER_DUE = 'plenum-timer-due'

/** The metadata key that records the last promotion. See `features/promote/record.ts` for the format. */
export const PROMOTED = 'plenum-promoted'
/**
 * The metadata key for the number of older versions that an import is writing. The key is removed once all of those
 * versions are written.
 */
export const IMPORT_VERSIONS = 'plenum-import-versions'
/**
 * The metadata key for the class of the secrets backend that an entry was imported from. That backend hid any value in
 * Airflow's environment or database, so such a value may be outdated.
 */
export const FROM_BACKEND = 'plenum-from-backend'

/**
 * The metadata key that is set while a command copies an entry's version history. For example, `rename 3 7` means that
 * `plenum rename` is writing versions 4 to 7. Version 7 will be the current value, and the others are older values.
 */
export const HISTORY_OPEN = 'plenum-history-open'

/**
 * The metadata key that lists the fields changed by `plenum set`. That command writes a value to Vault and to the local
 * checkout, but other checkouts may still have the old value. See `core/replaced/pending-set.ts` for the format.
 */
export const PENDING_SET = 'plenum-set'

/** The metadata key for an entry's id before its last rename. */
export const RENAMED_FROM = 'plenum-renamed-from'

/** The metadata key for an entry's new id. It is set at the old path until the rename has finished. */
export const RENAMING_TO = 'plenum-renaming-to'

/** Tells a rename's copy, which gets its marks last, from an entry that took the new id after the rename failed. */
export function isRenameTarget(metadata: CustomMetadata, oldId: string): boolean {
  return metadata[RENAMED_FROM] === oldId || !isMarked(metadata)
}

/** The metadata key that names a deleted version while `plenum apply` undeletes it to read its values. */
export const RECOVERING = 'plenum-recovering'

export function isBeingRecovered(metadata: CustomMetadata, version: number): boolean {
  return metadata[RECOVERING] === String(version)
}

/**
 * The metadata key for the newest version that `plenum revoke` found with a revoked value, or could not read. It lets
 * every role refuse to undelete that version and the earlier ones, without reading a value or a digest.
 */
export const REVOKED_VERSION = 'plenum-revoked'

export function isRevokedVersion(metadata: CustomMetadata | undefined, version: number): boolean {
  return version <= Number(metadata?.[REVOKED_VERSION] ?? -1)
}

/** The prefix of the metadata keys of change records. See `change-records.ts` for the format. */
export const CHANGE_PREFIX = 'plenum-change-'

export function isChangeRecord(key: string): boolean {
  return key.startsWith(CHANGE_PREFIX)
}

/**
 * The custom_metadata keys that identify an entry as managed by Plenum. They are always replaced together, and all
 * other keys are preserved.
 */
export const OWN_KEYS: readonly string[] = [MANAGED_BY, HUB, PROJECT, OWNER, WRITTEN_VERSION, SOURCE]

export type CustomMetadata = Readonly<Record<string, string>>

const PLENUM = 'plenum'

interface Ownership {
  readonly hub: string
  readonly project: string
  readonly owner: string | undefined
  /** Where the value came from. Default: plenum.yaml. */
  readonly source?: MarkedSource | undefined
}

/**
 * Returns the custom_metadata that identifies an entry as managed by Plenum. The result does not include
 * `plenum-version`. Empty values are also left out, because Vault rejects them.
 */
export function marksOf({ hub, project, owner, source }: Ownership): CustomMetadata {
  const named = owner === undefined || owner === '' ? {} : { [OWNER]: owner }
  const from = source === undefined ? {} : { [SOURCE]: source }
  return { [MANAGED_BY]: PLENUM, [HUB]: hub, [PROJECT]: project, ...named, ...from }
}

export function isMarkedFor(metadata: CustomMetadata, hub: string): boolean {
  return isMarked(metadata) && metadata[HUB] === hub
}

export function isMarkedForOther(metadata: CustomMetadata, hub: string): boolean {
  return isMarked(metadata) && !isMarkedFor(metadata, hub)
}

export function isMarked(metadata: CustomMetadata): boolean {
  return metadata[MANAGED_BY] === PLENUM
}

/**
 * Checks whether the value came from `plenum import`, Airflow or the web UI. Plenum keeps such an entry even if
 * plenum.yaml does not declare it, because Vault may have the only copy of the value.
 */
export function isImportedOrSynced(metadata: CustomMetadata): boolean {
  return metadata[SOURCE] !== undefined
}

/**
 * Checks whether `plenum apply` manages the entry's value. False if the value came from an import, Airflow, the web UI
 * or another program.
 */
export function wasApplied(metadata: CustomMetadata): boolean {
  return metadata[WRITTEN_VERSION] !== undefined && !isImportedOrSynced(metadata)
}

export const UI_SOURCE = 'ui'
/** The origin of a value that `plenum add` or `plenum set` stored for an `external` entry. */
export const COMMAND_SOURCE = 'command'

/** The origin of an entry that was created on Airflow's pages, or took the place of a row there. */
export const AIRFLOW_SOURCE = 'airflow'

export const isUiSource = (metadata: CustomMetadata): boolean =>
  metadata[SOURCE] === UI_SOURCE || metadata[SOURCE] === AIRFLOW_SOURCE

/** Whether the entry was created in this hub's web UI, or in Airflow's. */
export function isFromUi(metadata: CustomMetadata, hub: string): boolean {
  return isUiSource(metadata) && isMarkedFor(metadata, hub)
}

/** Returns the last version that Plenum wrote, or undefined if `plenum-version` is missing or not a number. */
export function writtenVersion(metadata: CustomMetadata): number | undefined {
  const text = metadata[WRITTEN_VERSION]
  return text !== undefined && /^[1-9]\d{0,14}$/.test(text) ? Number(text) : undefined
}

/**
 * Returns a warning if a command was interrupted while copying an entry's version history. Versions are copied oldest
 * first, so the latest version in Vault may then contain an old value. A later `plenum set` or rotation clears the
 * warning.
 */
export function interruptedHistory(metadata: CustomMetadata, version: number): string | undefined {
  if (writtenVersion(metadata) === version) return undefined
  const [, writer, after, until] = /^(rename|restore) (\d+) (\d+)$/.exec(metadata[HISTORY_OPEN] ?? '') ?? []
  if (version > Number(after) && version < Number(until))
    return `the ${writer} was interrupted, so version ${version} may be an old value`
  const [, from, follows] = /^[12] (\S+) \d+ (\d+) open\b/.exec(metadata[PROMOTED] ?? '') ?? []
  const isPromoting = from !== undefined && version > Number(follows)
  if (!isPromoting && !(version <= Number(metadata[IMPORT_VERSIONS]))) return undefined
  const command = isPromoting ? `promotion from ${from}` : 'import'
  return `the ${command} was interrupted, so version ${version} may be an old value`
}

/** Returns the custom_metadata to write. Replaces all of Plenum's own keys and preserves the others. */
export function mergeMarks(present: CustomMetadata, marks: CustomMetadata, version: number): CustomMetadata {
  const kept = Object.entries(present).filter(([key]) => !OWN_KEYS.includes(key))
  return Object.fromEntries([...kept, ...Object.entries(marks), [WRITTEN_VERSION, String(version)]])
}

/** The metadata key that identifies a secret as a copy. Its value is the path of the source entry. */
export const COPY_OF = 'plenum-copy-of'

/** When an entry is moved, a copy stays at the old path. This metadata key identifies that copy. */
export const MOVED = 'plenum-moved'

/** On a secret whose environment variables `plenum upgrade` has given entries of their own: its version after that. */
export const SPLIT = 'plenum-split'

export function isCopy(metadata: CustomMetadata): boolean {
  return metadata[COPY_OF] !== undefined
}

/**
 * Checks that a copy has not been modified since Plenum wrote it. A copy without a `plenum-version` key is still being
 * created, and counts as unchanged.
 */
export function isUnchangedCopy(metadata: CustomMetadata, version: number): boolean {
  return isCopy(metadata) && (writtenVersion(metadata) ?? version) === version
}

/** Returns the path that this secret was copied from, if it is a copy. */
export function copiedFrom(metadata: CustomMetadata): string | undefined {
  return metadata[COPY_OF]
}

export function isCopyOf(metadata: CustomMetadata, original: string): boolean {
  return metadata[COPY_OF] === original
}

/** Returns the complete custom_metadata of a copy. Omit `version` while the copy is still being created. */
export function copyMarks(hub: string, original: string, version?: number): CustomMetadata {
  const written = version === undefined ? {} : { [WRITTEN_VERSION]: String(version) }
  return { [MANAGED_BY]: PLENUM, [HUB]: hub, [COPY_OF]: original, ...written }
}

/** The metadata key for the version that the last saved row became. 0 if Vault was ahead of that row. */
export const SYNC_VERSION = 'sync-version'
/** Entries may still have these keys from earlier releases, which wrote them before a write or a deletion. */
export const SYNC_HELD = 'sync-held'
export const SYNC_CLAIM: RegExp = /^sync-claim-(?<version>[1-9]\d{0,14})-/

/** The metadata key for the digest of the last saved row, and its value after that row was deleted. */
export const SYNC_DIGEST = 'sync-digest'
export const SYNC_GONE = 'gone'

/** Whether a save in Airflow has copied a row to this entry, and has not seen that row deleted. */
export function followsRow(metadata: CustomMetadata = {}): boolean {
  return (metadata[SYNC_DIGEST] ?? SYNC_GONE) !== SYNC_GONE
}
