/**
 * Removes an entry, and takes that back. Vault deletes its newest version softly. The file that declared it, which has no
 * secret, is kept in `.plenum/removed/`, so that the declaration can come back too.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { declarationPath, setValue, writtenAt } from '../../hub/index.ts'
import { CommandError } from '../failure.ts'
import { type OpenHub, shown } from '../open-hub.ts'
import { makePrivateFolder, writePrivateFile } from '../private-files.ts'
import { prepareRunFolder } from '../run-folder.ts'
import { copiersOf, type Entry, isLive, titleOf, versionOf } from './entry.ts'
import { FileEdits } from './file-edits.ts'
import { findEntry, inSession, missing, nameOf, type Session } from './find.ts'
import { type ChangeOptions, type EntryChanged, forOtherEnvironments, propose, requireChangeable } from './review.ts'
import { declarationIn } from './sources.ts'
import { needsDeclaration } from './summary.ts'
import { copySteps, write } from './write.ts'

/** @throws {CommandError | ProblemsError | VaultError} */
export function removeEntry(hub: OpenHub, name: string, options: ChangeOptions): Promise<EntryChanged> {
  return inSession(hub, options, 'change', async (session) => {
    const entry = await findEntry(session, name)
    const { declared, stored } = entry
    if (declared === undefined && !isLive(stored)) throw missing(session, entry)
    await requireChangeable(session, entry)
    const users = copiersOf(hub.hub, entry).map((one) => `${one.field} of ${titleOf(one.entry)}`)
    if (users.length > 0)
      throw new CommandError('entry-in-use', `${titleOf(entry)} gives its value to ${users.join(', ')}`, {
        hint: 'change or remove that first',
      })
    const edits = new FileEdits(session)
    const place = declared && declarationPath(hub.hub, declared)
    const before = place && edits.text(place.file)
    if (place !== undefined) edits.edit(place.file, (text) => setValue(text, place.keys, undefined))
    const elsewhere = (other: string): string =>
      declared?.external === true
        ? `${other} keeps it until \`plenum remove ${nameOf(hub, entry)} -e ${other}\``
        : `\`plenum apply -e ${other}\` then deletes it there too`
    return propose(
      session,
      {
        action: 'remove',
        entry,
        edits,
        fields: [],
        notes: [
          ...(stored === undefined
            ? [`Vault has no version to restore; ${shown(keptFile(hub, entry))} keeps the declaration`]
            : []),
          ...forOtherEnvironments(session, edits, elsewhere),
        ],
        undo: stored === undefined ? null : `plenum restore ${nameOf(hub, entry)} ${versionOf(entry)}`,
        save() {
          if (before !== undefined) {
            prepareRunFolder(hub.run)
            makePrivateFolder(dirname(keptFile(hub, entry)))
            writePrivateFile(keptFile(hub, entry), before)
          }
          return write(session, entry, { kind: isLive(stored) ? 'delete' : 'none' })
        },
        finish: () => copySteps(session, entry, { kind: 'delete' }),
      },
      options,
    )
  })
}

/** Takes back the deletion of the newest version, which needs no right to read it. */
export function bringBack(session: Session, found: Entry, options: ChangeOptions): Promise<EntryChanged> {
  const edits = new FileEdits(session)
  const notes = found.declared === undefined ? declareAgain(session, edits, found) : []
  const entry = { ...found, copies: declarationIn(edits.result(), found)?.copies ?? found.copies }
  return propose(
    session,
    {
      action: 'restore',
      entry,
      edits,
      fields: [],
      notes,
      undo: `plenum remove ${nameOf(session, entry)}`,
      save: () => write(session, entry, { kind: 'undelete' }),
      finish: () => [
        ...copySteps(session, entry, { kind: 'undelete' }),
        async () => rmSync(keptFile(session, entry), { force: true }),
      ],
    },
    options,
  )
}

/** Returns notes for the review. */
function declareAgain(session: Session, edits: FileEdits, entry: Entry): string[] {
  const { hub } = session
  const project =
    entry.project ?? hub.projects.find(({ name }) => existsSync(keptFile(session, { ...entry, project: name })))?.name
  if (project === undefined)
    return needsDeclaration(hub, entry) ? ['its project is gone: declare it, or the next apply deletes it again'] : []
  const { file, keys } = declarationPath(hub, { ...entry, project })
  const kept = keptFile(session, { ...entry, project })
  const before = existsSync(kept) ? readFileSync(kept, 'utf8') : ''
  const written = writtenAt(before, keys)
  if (written !== undefined) {
    edits.edit(file, (text) => (setValue(before, keys, undefined) === text ? before : setValue(text, keys, written)))
    return []
  }
  if (!needsDeclaration(hub, entry)) return []
  edits.edit(file, (text) => setValue(text, keys, { external: true }))
  return ['its old declaration is not on this machine, so it is declared as external']
}

/** An id may be too long for the name of a file, and may have slashes. */
function keptFile({ run }: OpenHub, { project, kind, id }: Entry): string {
  return join(
    run.path,
    'removed',
    `${createHash('sha256').update(`${project} ${kind} ${id}`).digest('hex').slice(0, 16)}.yaml`,
  )
}
