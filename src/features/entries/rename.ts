/**
 * Gives an entry another id in its project. Its readable versions and its settings move along, so nothing is generated anew,
 * and what refers to it in plenum.yaml follows. Where the file has the new id already, only Vault is changed: that is how
 * the other environments follow.
 *
 * Invariant: the old path is deleted only after the new one has everything.
 */
import { readHistory, removeVersions, writeHistory } from '../../core/store/index.ts'
import { decidingPath, movedMarks, renameKey, setValue, SOURCE } from '../../hub/index.ts'
import { isLostAnswer, type SecretData } from '../../vault/index.ts'
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { freePlace } from './add.ts'
import { readContent } from '../../core/entries/content.ts'
import { allCopiers, writtenPlaces } from '../../core/entries/declarations.ts'
import { denied, type Entry, titleOf, versionOf } from '../../core/entries/entry.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import {
  findEntry,
  inSession,
  missing,
  nameOf,
  parseName,
  requireFree,
  type Session,
  taken,
} from '../../core/entries/find.ts'
import {
  type ChangeOptions,
  type EntryChanged,
  forOtherEnvironments,
  propose,
  requireChangeable,
} from '../../core/entries/review.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { fieldKeys } from '../../core/entries/sources.ts'
import { copySteps, mark, withStore, write } from '../../core/entries/write.ts'

/** @throws {CommandError | ProblemsError | VaultError} */
export function renameEntry(
  hub: OpenHub,
  name: string,
  newName: string,
  options: ChangeOptions,
): Promise<EntryChanged> {
  return inSession(hub, options, 'change', async (session) => {
    const found = await findEntry(session, name)
    await requireChangeable(session, found)
    const marks = found.stored?.customMetadata ?? {}
    if (marks[SOURCE] === 'sync')
      throw new CommandError(
        'entry-decided-elsewhere',
        `sync keeps ${titleOf(found)} equal to its row in Airflow's database`,
        { hint: 'rename it in Airflow' },
      )
    const content = await readContent(session, found)
    if (content === undefined) throw missing(session, found)
    const { data } = content
    if (data === undefined) throw denied(hub.hub, found, 'read')
    const target = await targetOf(session, found, newName)
    if ((found.declared ?? target.declared)?.rotate !== undefined)
      await (await import('../rotate/index.ts')).Journal.requireFinished(session, found)
    const entry = { ...found, copies: renamed(target, found.id).copies }
    const edits = redeclared(session, entry, target)
    const losses: string[] = []
    const changed = await propose(
      session,
      {
        action: 'rename',
        newId: target.id,
        entry,
        edits,
        fields: [],
        notes: [
          `whatever asks for ${titleOf(entry)} will not find it any more`,
          ...forOtherEnvironments(
            session,
            edits,
            (other) =>
              `run \`plenum rename ${nameOf(hub, entry)} ${target.id} -e ${other}\` before the next apply there, which would not keep its values`,
          ),
        ],
        undo: `plenum rename ${nameOf(hub, target)} ${nameOf(hub, entry)}`,
        save: () => move(session, entry, target, data, losses),
        finish: (version) => [
          () =>
            logRevocation(hub, session, {
              kind: 'renamed-entry',
              name: `${entry.kind}:${entry.id}`,
              to: `${target.kind}:${target.id}`,
            }),
          () => mark(session, target, version, movedMarks(marks, version - versionOf(entry))),
          ...copySteps(session, target, { kind: 'put', data }),
          ...copySteps(session, entry, { kind: 'delete' }),
        ],
      },
      options,
    )
    for (const loss of losses) warn(session.observer, loss, undefined, 'entry-history-lost')
    return { ...changed, notes: [...changed.notes, ...losses] }
  })
}

async function targetOf(session: Session, entry: Entry, newName: string): Promise<Entry> {
  const { kind = entry.kind, id: given } = parseName(newName)
  const folder = projectPart(entry)
  const id = given.includes('/') ? given : folder + given
  if (kind !== entry.kind || !id.startsWith(folder))
    throw wrongCall('an entry keeps its kind and its project', 'give only the new name')
  const known = await requireFree(session, kind, id)
  if (known?.declared === undefined) return freePlace(session, renamed(entry, id))
  if (entry.declared !== undefined) throw taken(session, known)
  return freePlace(session, known)
}

function renamed(entry: Entry, id: string): Entry {
  const { length } = projectPart(entry)
  const moved = (path: string): string => path.slice(0, length - entry.id.length) + id.slice(length)
  return { ...entry, id, path: moved(entry.path), copies: entry.copies?.map(moved), stored: undefined }
}

/** The id of a secret begins with its project. */
function projectPart({ kind, id }: Entry): string {
  return kind === 'secret' ? id.slice(0, id.indexOf('/') + 1) : ''
}

function redeclared(session: Session, entry: Entry, target: Entry): FileEdits {
  const { hub } = session
  const edits = new FileEdits(session)
  for (const { hub: its, entry: other, field } of allCopiers(session, entry))
    edits.edit(decidingPath(its, other, field).file, (text) =>
      setValue(text, [...fieldKeys(its, text, other, field), 'vault', 'path'], target.path),
    )
  for (const [option, secret] of hub.airflow.options)
    if (entry.kind === 'secret' && secret === entry.id)
      throw new CommandError('entry-in-use', `Airflow reads its option ${option} from ${titleOf(entry)}`, {
        hint: 'take it out of airflow.options first, and give Airflow new settings afterwards',
      })
  if (entry.declared === undefined) return edits
  for (const { file, keys } of writtenPlaces(session, edits, entry.declared))
    edits.edit(file, (text) => renameKey(text, keys, target.id.slice(projectPart(entry).length)))
  return edits
}

/** Adds to `losses` what the new path lacks of the history. */
async function move(
  session: Session,
  entry: Entry,
  target: Entry,
  data: SecretData,
  losses: string[],
): Promise<number> {
  const written: number[] = []
  let isLeaving = false
  try {
    const { loss } = await withStore(session, target, async (kv, seen) => {
      const history = await readHistory(kv, { path: entry.path, version: versionOf(entry), data })
      return writeHistory(kv, seen, { ...history, onWritten: (version) => written.push(version) })
    })
    isLeaving = true
    await write(session, entry, { kind: 'delete' })
    if (loss !== undefined) losses.push(loss)
    return versionOf(target) + written.length
  } catch (error) {
    // Half a history would serve an old password under the new id. The new path stays if the old one may be gone.
    if (written.length > 0 && !(isLeaving && isLostAnswer(error)))
      await withStore(session, target, (kv) => removeVersions(kv, target.path, written))
    if (isLeaving || !isLostAnswer(error)) throw error
    throw new CommandError(error.code, error.message, {
      hint: `it keeps its old id; remove ${target.id} if a part has arrived there, and try again`,
      cause: error,
    })
  }
}
