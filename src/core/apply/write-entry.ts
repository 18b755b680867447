/**
 * Writes one entry: first its data with check-and-set, then its mark in custom_metadata.
 *
 * Invariant: nothing is written over a version that the plan did not see. The mark comes second, so that after a crash
 * in between the next plan recognises the entry by its value, and marks it. The other way round, the mark would claim a
 * version that somebody else may write.
 */
import { flattenData, isCopy, mergeMarks, type ResolvedEntry } from '../../hub/index.ts'
import type { Change } from '../plan/index.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import {
  againAfterLostAnswer,
  isLostAnswer,
  readMetadata,
  readSecret,
  type SecretData,
  VaultError,
  writeCustomMetadata,
  writeSecret,
} from '../../vault/index.ts'
import type { Answers } from './prompts.ts'
import { DRIFTED_MEANWHILE, failed, type Outcome } from './report.ts'
import { entryData, type ValueSources } from './values.ts'

type CustomMetadata = Readonly<Record<string, string>>

export interface EntryWriter extends ValueSources {
  /** The custom_metadata of this entry's project, without the version. */
  readonly marksOf: (resolved: ResolvedEntry) => CustomMetadata
}

/** Creates or updates. Never rejects. */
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
    const data = await entryData(resolved, { present: before.present, answers: answers.byField }, writer)
    const written = await writeData(change.cas, resolved.entry.path, data, writer)
    return written.status === 'applied' ? await mark(change.cas + 1, resolved, before.metadata, writer) : written
  } catch (error) {
    return failed(error)
  }
}

/** Writes only the mark, because the value is as declared. Never rejects. */
export async function markEntry(change: Change, resolved: ResolvedEntry, writer: EntryWriter): Promise<Outcome> {
  try {
    return await againAfterLostAnswer(() => lookAndMark(change.cas, resolved, writer))
  } catch (error) {
    return failed(error)
  }
}

async function lookAndMark(version: number, resolved: ResolvedEntry, writer: EntryWriter): Promise<Outcome> {
  const { path } = resolved.entry
  const metadata = await readMetadata(writer.client, writer.mount, path)
  if (metadata?.currentVersion !== version) return DRIFTED_MEANWHILE
  const marks = mergeMarks(metadata.customMetadata, writer.marksOf(resolved), version)
  await writeCustomMetadata(writer.client, writer.mount, path, marks)
  return { status: 'applied', version }
}

interface Before {
  readonly present: ReadonlyMap<string, Sensitive<Json>>
  readonly metadata: CustomMetadata
}

/**
 * Reads what is to be kept of the version that the plan saw. Where there was none it reads nothing: the write itself
 * fails if there is one by now.
 */
async function readBefore(
  { cas, action }: Change,
  { entry }: ResolvedEntry,
  { client, mount }: EntryWriter,
): Promise<Before | 'drifted'> {
  if (cas === 0) return { present: new Map(), metadata: {} }
  const read = await readSecret(client, mount, entry.path)
  if (read.kind === 'absent' || read.version !== cas) return 'drifted'
  // A copy whose original is gone becomes the original. It keeps its generated values, and none of its marks.
  const wasCopy = isCopy(read.customMetadata)
  if ((read.kind === 'deleted' || wasCopy) !== (action === 'create')) return 'drifted'
  const present = read.kind === 'found' ? flattenData(entry.kind, read.data) : new Map<string, Sensitive<Json>>()
  return { present, metadata: wasCopy ? {} : read.customMetadata }
}

async function writeData(cas: number, path: string, data: SecretData, writer: EntryWriter): Promise<Outcome> {
  try {
    const { version } = await writeSecret(writer.client, writer.mount, path, data, cas)
    return { status: 'applied', version }
  } catch (error) {
    if (error instanceof VaultError && error.code === 'vault-cas-mismatch') return DRIFTED_MEANWHILE
    return failed(error, isLostAnswer(error) ? { reason: 'whether it was written is not known: plan again' } : {})
  }
}

async function mark(
  version: number,
  resolved: ResolvedEntry,
  before: CustomMetadata,
  writer: EntryWriter,
): Promise<Outcome> {
  try {
    try {
      const marks = mergeMarks(before, writer.marksOf(resolved), version)
      await writeCustomMetadata(writer.client, writer.mount, resolved.entry.path, marks)
      return { status: 'applied', version }
    } catch (error) {
      if (!isLostAnswer(error)) throw error
      return await againAfterLostAnswer(() => lookAndMark(version, resolved, writer))
    }
  } catch (error) {
    const reason = `version ${version} was written, but not its mark: the next apply adds it`
    return failed(error, { version, reason })
  }
}
