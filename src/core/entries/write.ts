/**
 * Writes to Vault for the commands that change a single entry. These commands may run with a user's token. On a
 * conflict, they report who made the conflicting change.
 *
 * Invariant: every write uses check-and-set with the version that the user reviewed.
 */
import { unlessDenied } from '../apply/index.ts'
import { type CustomMetadata, marksOf, SOURCE, writtenVersion } from '../../hub/index.ts'
import { COMMAND_SOURCE, UI_SOURCE } from '../../hub/formats/marks.ts'
import { visible } from '../../base/sensitive/index.ts'
import { readSecretVersions, type SecretData } from '../../vault/index.ts'
import { isSameData } from '../../vault/kv-mount.ts'
import { kvState } from '../../vault/kv2-mount.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { revocationCheck } from '../replaced/write-check.ts'
import { authoredMount } from '../runtime/author.ts'
import { addWritten } from '../runtime/written.ts'
import {
  changedFields,
  type CopyChange,
  copyUpdate,
  type KvMount,
  type KvState,
  type KvVersion,
  remove,
  saveRecords,
  syncCopies,
  undelete,
  writeMarks,
  writeVersion,
} from '../store/index.ts'
import { type Entry, isLive, titleOf, versionOf } from './entry.ts'
import { nameOf, type Session } from './find.ts'
import { traceOfNewest, writerOf } from './writers.ts'
import { plenum } from '../../base/findings/command-line.ts'

export type Write = CopyChange | { readonly kind: 'none' }

/** The two steps of an approved change: writing the value, then writing Plenum's custom metadata. */
interface WriteSteps {
  /** Writes the value and returns the entry's newest version. @throws {CommandError | VaultError} */
  readonly save: () => Promise<number>
  /**
   * Records the change in the entry's custom metadata. If `marks` is passed, it replaces the rest of the custom
   * metadata. Call this after `save`.
   */
  readonly mark: (marks?: CustomMetadata) => Promise<void>
}

export function writeSteps(session: Session, entry: Entry, how: Write): WriteSteps {
  let written: KvVersion = kvState(entry.path, entry.stored)
  return {
    save: () =>
      withStore(session, entry, async (kv, seen) => {
        if ('data' in how) written = await writeVersion(kv, seen, how)
        else if (how.kind !== 'none') await (how.kind === 'delete' ? remove : undelete)(kv, seen)
        return written.version
      }),
    mark: (marks) =>
      withStore(session, entry, async (kv) => {
        await (marks === undefined ? saveRecords(kv, written) : writeMarks(kv, written, () => marks))
      }),
  }
}

/**
 * Returns `how` with the names of the fields that differ from `before`. The names are recorded in the entry's history.
 */
export function withFieldNames(how: Write, before?: SecretData): Write {
  return 'data' in how ? { ...how, fields: changedFields(before, how.data) } : how
}

/**
 * Runs `work` on the version of the entry that the user reviewed.
 * @throws {CommandError} 'entry-race' for a conflict
 */
export async function withStore<T>(
  session: Session,
  entry: Entry,
  work: (kv: KvMount, seen: KvState) => Promise<T>,
): Promise<T> {
  const { client, mount } = session
  // Record the project explicitly, because an entry that is being added or renamed is not in plenum.yaml yet.
  const onChange = (path: string): void => {
    if (entry.copies?.includes(path) !== true) addWritten(client, path, entry.project)
  }
  const revocations = revocationCheck(session.hub, client, entry.project)
  const kv = authoredMount(session, client, { patchesMarks: true, onChange, revocations })
  try {
    return await work(kv, kvState(entry.path, entry.stored))
  } catch (error) {
    if (kv.failureOf(error) !== 'conflict') throw error
    throw raceLost(session, { ...entry, stored: await readSecretVersions(client, mount, entry.path) })
  }
}

export function raceLost(session: Session, now: Entry): CommandError {
  const what = isLive(now.stored)
    ? `${visible(writerOf(traceOfNewest(now.stored)).writtenBy ?? 'another user')} wrote version ${versionOf(now)} of`
    : 'another user deleted'
  return new CommandError('entry-race', `${what} ${titleOf(now)} in the meantime, so your change was not saved`, {
    hint: `run ${plenum(`show ${nameOf(session, now)}`)} to see the current state, then try again to apply your change on top of it`,
  })
}

/**
 * Returns Plenum's custom metadata for an entry's first version. The metadata flags an entry whose values exist only in
 * Vault. `plenum apply` never deletes such an entry, even if it is missing from plenum.yaml.
 */
export function firstMarks({ hub, visitor }: Session, { project = '', declared }: Entry): CustomMetadata {
  const marks = marksOf({ hub: hub.name, project, owner: hub.projects.find(({ name }) => name === project)?.owner })
  return declared?.external === false ? marks : { ...marks, [SOURCE]: visitor ? UI_SOURCE : COMMAND_SOURCE }
}

/** Replaces the entry's custom metadata with `marks`. `version` is the entry's current version. */
export async function mark(session: Session, entry: Entry, version: number, marks: CustomMetadata): Promise<void> {
  await withStore(session, entry, (kv, seen) => writeMarks(kv, { ...seen, version }, () => marks))
}

/** Returns one update step for each copy of a shared entry, so that a failed update does not block the others. */
export function copySteps(session: Session, entry: Entry, how: Write): (() => Promise<void>)[] {
  if (how.kind === 'none') return []
  const original = { hub: session.hub.name, path: entry.path }
  return (entry.copies ?? []).map((path) => async () => {
    const update = async (kv: KvMount): Promise<boolean> => {
      if (await copyUpdate(kv, original, path, how)()) return true
      if (!('data' in how) || !(await kv.readState(path)).isLive) return false
      // Only its value tells a copy that a killed command left half-written from one that somebody changed.
      const left = await unlessDenied(() => syncCopies(kv, original.hub, { path: entry.path, copies: [path] }))
      return left !== 'hidden' && left.length === 0
    }
    if (!(await withStore(session, { ...entry, path }, update)))
      throw new CommandError('entry-unfinished', `the copy at ${path} is missing or was changed by another user`)
  })
}

/**
 * Returns the paths of a shared entry's outdated copies. An interrupted command can leave such copies behind. A
 * copy that this token may not read counts as outdated.
 */
export async function outdatedCopies(session: Session, entry: Entry, data: SecretData | undefined): Promise<string[]> {
  const outdated: string[] = []
  for (const path of data === undefined ? [] : (entry.copies ?? [])) {
    const copy = await withStore(session, entry, (kv) => unlessDenied(() => kv.readValue(path)))
    if (copy !== 'hidden' && !copy.isLive) continue
    if (copy === 'hidden' || !isSameData(copy.data, data) || writtenVersion(copy.marks) !== copy.version)
      outdated.push(path)
  }
  return outdated
}

/**
 * Updates the copies of a shared entry so that they match the entry.
 * @throws {CommandError | VaultError}
 */
export async function finishCopies(session: Session, entry: Entry): Promise<void> {
  const [left] = await withStore(session, entry, (kv) => syncCopies(kv, session.hub.name, entry))
  if (left !== undefined)
    throw new CommandError('entry-unfinished', `${visible(left)} was changed by another user or has moved`)
}
