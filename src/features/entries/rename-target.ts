/** Finds where a rename writes, and how much of the entry an interrupted run has already copied there. */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { type Entry, isLive, titleOf, isInSync } from '../../core/entries/entry.ts'
import { entryExistsError, entryNamed, nameOf, parseName, requireFree, type Session } from '../../core/entries/find.ts'
import { requireChangeable } from '../../core/entries/review.ts'
import { projectPart, renamed, requireNoRename } from '../../core/entries/unfinished-rename.ts'
import { HISTORY_OPEN, isCopy, isRenameTarget, RENAMED_FROM, RENAMING_TO } from '../../hub/formats/marks.ts'
import { readSecretVersions, type SecretData, readVersions } from '../../vault/index.ts'
import type { History } from '../../core/store/index.ts'
import { requireFreePath } from './add.ts'
import { isSameData } from '../../vault/kv-mount.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Target {
  readonly target: Entry
  /** The numbers of the versions that were already copied to the new path. */
  readonly present: readonly number[]
  /** The value at the new path, if it was changed after the entry had been copied. */
  readonly newer?: SecretData | undefined
}

export async function targetOf(session: Session, entry: Entry, newName: string, history: History): Promise<Target> {
  const { kind = entry.kind, id: given } = parseName(newName)
  const folder = projectPart(entry)
  const id = given.includes('/') ? given : folder + given
  if (kind !== entry.kind || !id.startsWith(folder))
    throw usageError(
      "renaming cannot change an entry's kind or project",
      'pass only the new name, without a kind or project',
    )
  const marks = entry.stored?.customMetadata ?? {}
  const isAnnounced = marks[RENAMING_TO] === id
  if (!isAnnounced) await requireNoRename(session, entry, marks)
  const named = isAnnounced || entry.declared === undefined ? await entryNamed(session, `${kind}:${id}`) : undefined
  const begun = (isAnnounced ? await leftInOldFolder(session, entry, named) : undefined) ?? named
  if (begun !== undefined && isLive(begun.stored) && (isAnnounced || isBegunByRename(begun))) {
    const present = await overlap(session, begun, history)
    const isWhole = present.length === history.versions.length
    // A complete copy lacks the versions that an outdated checkout has since written to the old id.
    const isOurs = !isInSync(begun.stored) || begun.stored?.customMetadata[RENAMED_FROM] === entry.id
    if (isWhole || (present.length > 0 && isOurs)) {
      await requireChangeable(session, begun)
      return { target: begun, present }
    }
    if (isAnnounced && isRenameTarget(begun.stored?.customMetadata ?? {}, entry.id))
      return changedSince(session, entry, begun, history)
  }
  const known = await requireFree(session, kind, id)
  if (known?.declared !== undefined && entry.declared !== undefined) throw entryExistsError(session, known)
  const target = await requireFreePath(session, known?.declared === undefined ? renamed(entry, id) : known)
  // The new path may have old versions, but no current value that clients can read. So always copy the entry's current
  // value, even if one of those old versions already contains it.
  return { target, present: (await overlap(session, target, history)).slice(0, history.versions.length - 1) }
}

/** Finds the copy that a rename began before plenum.yaml moved the entry. `plenum apply` moves it afterwards. */
async function leftInOldFolder(session: Session, entry: Entry, named: Entry | undefined): Promise<Entry | undefined> {
  const beside = named && renamed(entry, named.id)
  if (beside === undefined || beside.path === named?.path) return undefined
  const stored = await readSecretVersions(session.client, session.mount, beside.path, session.signal)
  const marks = stored?.customMetadata ?? {}
  return isLive(stored) && !isCopy(marks) && isRenameTarget(marks, entry.id) ? { ...beside, stored } : undefined
}

/** Keeps the new id's value, provided that the old id's current value is in its history. */
async function changedSince(session: Session, entry: Entry, target: Entry, { versions }: History): Promise<Target> {
  const { client, mount, signal } = session
  await requireChangeable(session, target)
  const { found } = await readVersions(client, mount, target.path, target.stored?.versions ?? [], signal)
  const present = versions.map((old) => found.findLast(({ data }) => isSameData(data, old))?.version ?? 0)
  if (present.at(-1) !== 0) return { target, present, newer: found.at(-1)?.data }
  throw new CommandError('entry-exists', `${titleOf(target)} was changed, and lacks the value of ${titleOf(entry)}`, {
    hint: `give it that value with ${plenum(`edit ${nameOf(session, target)}`)}, then rename again. Its own value stays in its history`,
  })
}

/**
 * Checks whether an earlier run started to rename another entry to this id. Before a rename copies any older versions,
 * it declares the new id and sets `HISTORY_OPEN` in the custom metadata. Either change counts as evidence.
 */
function isBegunByRename({ declared, stored }: Entry): boolean {
  return declared !== undefined || HISTORY_OPEN in (stored?.customMetadata ?? {})
}

/**
 * Returns the versions of `target` that an earlier run already copied. For example, suppose that the values to copy are
 * A, B, C. If `target` ends with A as version 4 and B as version 5, the result is [4, 5].
 */
async function overlap({ client, mount, signal }: Session, target: Entry, { versions }: History): Promise<number[]> {
  const { found } = await readVersions(client, mount, target.path, target.stored?.versions ?? [], signal)
  const start = found.findIndex((_, from) => found.slice(from).every(({ data }, at) => isSameData(data, versions[at])))
  return start < 0 ? [] : found.slice(start).map(({ version }) => version)
}
