/** Keeps changes away from the old ID of an entry that a rename has already copied, where they would be lost. */
import { shellQuote } from '../../airflow/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { type CustomMetadata, isRenameTarget, RENAMING_TO } from '../../hub/formats/marks.ts'
import { unlessDenied } from '../apply/index.ts'
import { type Entry, titleOf } from './entry.ts'
import { nameOf, type Session } from './find.ts'
import { withStore } from './write.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** @throws {CommandError | VaultError} */
export async function requireNoRename(session: Session, entry: Entry, marks: CustomMetadata): Promise<void> {
  const id = marks[RENAMING_TO]
  if (id === undefined) return
  const copy = await withStore(session, entry, (kv) => unlessDenied(() => kv.readState(renamed(entry, id).path)))
  if (copy !== 'hidden' && !(copy.isLive && isRenameTarget(copy.marks, entry.id))) return
  throw unfinishedRename(session, entry, id)
}

export function unfinishedRename(session: Session, entry: Entry, id: string): CommandError {
  return new CommandError('entry-unfinished', `the rename of ${titleOf(entry)} to ${visible(id)} is unfinished`, {
    hint: `finish it with ${plenum(`rename ${nameOf(session, entry)} ${visible(shellQuote(id))}`)}`,
  })
}

export function renamed(entry: Entry, id: string): Entry {
  const { length } = projectPart(entry)
  const moved = (path: string): string => path.slice(0, length - entry.id.length) + id.slice(length)
  return { ...entry, id, path: moved(entry.path), copies: entry.copies?.map(moved), stored: undefined }
}

/** Returns the `PROJECT/` prefix of a service secret's id, or an empty string for other kinds. */
export function projectPart({ kind, id }: Entry): string {
  return kind === 'secret' ? id.slice(0, id.indexOf('/') + 1) : ''
}
