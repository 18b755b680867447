/**
 * Writes one entry of a plan: first its data, then Plenum's custom metadata. After a crash between the two writes, the
 * next plan recognises the entry by its value and adds the metadata.
 *
 * Invariant: a write replaces only the version that was read during planning.
 */
import {
  copyLoginMark,
  type CustomMetadata,
  flattenData,
  type Hub,
  isCopy,
  mergeMarks,
  type ResolvedEntry,
  writtenVersion,
} from '../../hub/index.ts'
import { type Change, entryMarks } from '../plan/index.ts'
import { canonicalJson, type Json, type Sensitive } from '../../base/sensitive/index.ts'
import { isLostAnswer, readSecret, type SecretData } from '../../vault/index.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import { withoutBeforeWrite } from '../../vault/requester.ts'
import { CommandError } from '../../base/findings/failure.ts'
import {
  changedFields,
  type KvMount,
  type KvVersion,
  requireUnchanged,
  writeMarks,
  writeVersion,
} from '../store/index.ts'
import type { Answers } from './prompts.ts'
import { DRIFTED_MEANWHILE, failed, type Outcome } from './report.ts'
import { entryData, type ValueSources } from './values.ts'

export interface EntryWriter extends ValueSources {
  readonly kv: KvMount
  readonly hub: Hub
}

/** Creates or updates an entry. Never rejects: errors are returned in the outcome. */
export async function writeEntry(
  change: Change,
  resolved: ResolvedEntry,
  answers: Answers,
  writer: EntryWriter,
): Promise<Outcome> {
  try {
    if (answers.kind === 'failed') return failed(answers.error)
    const before = await readBefore(change, resolved, writer)
    if (before === 'drifted') return DRIFTED_MEANWHILE
    const data = await entryData(resolved, { present: before.present, answers: answers.byField }, writer, change.kept)
    const seen = { path: resolved.entry.path, version: change.cas, marks: before.metadata }
    const written = await writeVersion(writer.kv, seen, { kind: 'put', data, fields: changedFields(before.data, data) })
    const { version } = written
    const reason = `version ${version} was written without Plenum's metadata, which the next apply will add`
    const changed = differingFields(before.present, flattenData(resolved.entry.kind, data))
    return await mark(written, resolved, writer, changed)
      .catch(async (error: unknown) => {
        if (!(error instanceof CommandError && error.code === 'lease-lost')) throw error
        // Without its metadata, the version would look like another program's. The new holder's changes stay.
        const kv = kvMount(withoutBeforeWrite(writer.client), writer.mount)
        const { marks } = await requireUnchanged(kv, written)
        if (writtenVersion(marks) === version) return { status: 'applied', version } as const
        return mark({ ...written, marks }, resolved, { ...writer, kv }, changed)
      })
      .catch((error: unknown) => failed(error, { version, reason }))
  } catch (error) {
    return failed(
      error,
      isLostAnswer(error) ? { reason: 'the write may or may not have succeeded: run the plan again' } : {},
    )
  }
}

/** Writes only Plenum's custom metadata, for an entry whose value already matches its declaration. Never rejects. */
export function markEntry({ cas }: Change, resolved: ResolvedEntry, writer: EntryWriter): Promise<Outcome> {
  return requireUnchanged(writer.kv, { path: resolved.entry.path, version: cas })
    .then((seen) => mark(seen, resolved, writer))
    .catch(failed)
}

/**
 * Writes Plenum's custom metadata for the entry. After writing a new version, pass the names of the changed fields in
 * `changed`.
 */
async function mark(
  seen: KvVersion,
  resolved: ResolvedEntry,
  { kv, hub }: EntryWriter,
  changed?: readonly string[],
): Promise<Outcome> {
  const { version } = seen
  const marks = entryMarks(hub, resolved)
  const kept = (present: CustomMetadata): CustomMetadata =>
    changed === undefined ? present : copyLoginMark(present, resolved.entry.rotate, changed, version)
  await writeMarks(kv, seen, (present) => mergeMarks(isCopy(present) ? {} : kept(present), marks, version))
  return { status: 'applied', version }
}

function differingFields(before: Before['present'], after: Before['present']): string[] {
  const text = (value: Sensitive<Json> | undefined) => value && canonicalJson(value.reveal())
  return [...before.keys(), ...after.keys()].filter((name) => text(before.get(name)) !== text(after.get(name)))
}

interface Before {
  readonly data?: SecretData | undefined
  readonly present: ReadonlyMap<string, Sensitive<Json>>
  readonly metadata: CustomMetadata
}

/**
 * Reads the entry's existing data and metadata, so that the write can preserve them. Reads nothing if the entry had no
 * version at planning time. If someone has written a version since then, the write fails its check-and-set.
 */
async function readBefore(
  { cas, action }: Change,
  { entry }: ResolvedEntry,
  { client, mount }: EntryWriter,
): Promise<Before | 'drifted'> {
  if (cas === 0) return { present: new Map(), metadata: {} }
  const read = await readSecret(client, mount, entry.path)
  if (read.kind === 'absent' || read.version !== cas) return 'drifted'
  // Another team may once have shared an entry with this ID, and left a copy at this path. The write turns the copy
  // into a regular entry: it keeps the generated values and removes the copy's metadata.
  const wasCopy = isCopy(read.customMetadata)
  if ((read.kind === 'deleted' || wasCopy) !== (action === 'create')) return 'drifted'
  const data = read.kind === 'found' ? read.data : undefined
  const present = data === undefined ? new Map<string, Sensitive<Json>>() : flattenData(entry.kind, data)
  return { data, present, metadata: wasCopy ? {} : read.customMetadata }
}
