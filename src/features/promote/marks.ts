/** The custom_metadata of an entry after its promotion: the target's own, then the source's, then Plenum's marks. Pure. */
import {
  type CustomMetadata,
  type Hub,
  LOGIN,
  mergeMarks,
  PROMOTED,
  TIMER_DUE,
  WRITTEN_VERSION,
} from '../../hub/index.ts'
import { withoutRecords } from '../../hub/change-records.ts'
import { entryMarks } from '../../core/plan/index.ts'
import { PENDING_SET } from '../../core/replaced/index.ts'
import { type Entry, isInSync, versionOf } from '../../core/entries/entry.ts'
import { recordMark } from './record.ts'

interface Marking {
  /** The hub in the target. */
  readonly hub: Hub
  readonly from: string
  /** Undefined when nothing comes from the source. */
  readonly source: Entry | undefined
  readonly target: Entry
}

/** `present` is what the target has, and `version` its newest version. */
export function promotedMarks(
  { hub, from, source, target }: Marking,
  present: CustomMetadata,
  version: number,
): CustomMetadata {
  // Change records and the record of sync describe the source's own Vault.
  const carried = Object.entries(withoutRecords(source?.stored?.customMetadata ?? {})).filter(
    ([key]) => !key.startsWith('sync-') && ![WRITTEN_VERSION, PROMOTED, TIMER_DUE, LOGIN, PENDING_SET].includes(key),
  )
  const { [PROMOTED]: _, ...own } = present
  // What was made from its declaration alone is the target's own, and gets no record.
  const record = source && recordMark(from, { source: versionOf(source), target: version, isOpen: false })
  const marks = { ...own, ...Object.fromEntries(carried), ...record }
  if (target.declared?.external === false)
    return mergeMarks(marks, entryMarks(hub, { entry: target.declared }), version)
  // This mark lets an import or sync overwrite the value, so one that a person wrote does not get it.
  return isInSync(source?.stored) ? { ...marks, [WRITTEN_VERSION]: String(version) } : marks
}
