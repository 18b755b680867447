/**
 * Builds an entry's custom_metadata after a promotion. Merges the target's metadata, the source's metadata and the keys
 * that Plenum sets, in that order. Pure.
 */
import {
  copiedMarks,
  type CustomMetadata,
  HUB,
  type Hub,
  isMarked,
  mergeMarks,
  PROMOTED,
  WRITTEN_VERSION,
} from '../../hub/index.ts'
import { entryMarks } from '../../core/plan/index.ts'
import { type Entry, isInSync, versionOf } from '../../core/entries/entry.ts'
import { type EnteredFields, recordMark } from './record.ts'

interface Marking {
  /** The hub as configured for the target environment. */
  readonly hub: Hub
  readonly from: string
  /** The source entry. Undefined if nothing is copied from the source. */
  readonly source: Entry | undefined
  readonly target: Entry
  readonly fields?: Partial<EnteredFields>
}

/**
 * Returns the promoted entry's metadata. `present` and `version` are the entry's current metadata and latest version in
 * the target Vault.
 */
export function promotedMarks(
  { hub, from, source, target, fields = {} }: Marking,
  present: CustomMetadata,
  version: number,
): CustomMetadata {
  const carried = copiedMarks(source?.stored?.customMetadata ?? {}, 'promote')
  const { [PROMOTED]: _, ...own } = present
  // Record which source version was promoted. An entry built only from plenum.yaml has no source version to record.
  const record = source && recordMark(from, { source: versionOf(source), target: version, isOpen: false }, fields)
  // The hub has another name in an environment with a prefix.
  const marks = { ...own, ...carried, ...(isMarked(carried) && { [HUB]: hub.name }), ...record }
  if (target.declared?.external === false)
    return mergeMarks(marks, entryMarks(hub, { entry: target.declared }), version)
  // Import may overwrite a value that has the `WRITTEN_VERSION` metadata key. If a person wrote the source
  // value or entered a field, omit the key to protect the promoted value.
  const { kept = [], entered = [] } = fields
  return isInSync(source?.stored) && kept.length + entered.length === 0
    ? { ...marks, [WRITTEN_VERSION]: String(version) }
    : marks
}
