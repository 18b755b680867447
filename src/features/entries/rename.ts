/**
 * Renames an entry within its project, and updates the references to it in plenum.yaml. The entry's settings and
 * readable versions move to the new id, so no values are regenerated.
 *
 * The former id is recorded under `renamed`, so that an apply moves the entry in every other Vault. If plenum.yaml
 * already has the new id, only Vault is changed.
 *
 * Invariant: the old path is deleted last, so running the same command again completes an interrupted rename.
 */
import {
  type History,
  readHistory,
  remove,
  removeVersions,
  requireUnchanged,
  requireUnrevoked,
  saveRecords,
  writeHistory,
  writeMarks,
  labelEmptyCopy,
} from '../../core/store/index.ts'
import {
  copiedMarks,
  decidingPath,
  declaredPath,
  interruptedHistory,
  RENAMED_FROM,
  renameKey,
  setValue,
  SOURCE,
  versionMap,
  writtenAt,
} from '../../hub/index.ts'
import { isLostAnswer, readSecretVersions } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { capabilitiesOn, unlessDenied } from '../../core/apply/index.ts'
import { liftHint } from '../../core/credentials/revocation-guards.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { oldRowNotes } from './old-row.ts'
import { readContent } from '../../core/entries/content.ts'
import { allCopiers, writtenPlaces } from '../../core/entries/declarations.ts'
import { type Entry, titleOf, versionOf } from '../../core/entries/entry.ts'
import { isKeptInMemory, withAlerts } from '../../core/entries/alert-list.ts'
import { listedAs } from '../../hub/alerts.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { findNamed } from '../../core/entries/env-vars.ts'
import { inSession, entryMissingError, nameOf, type Session } from '../../core/entries/find.ts'
import {
  type ChangeOptions,
  type EntryChanged,
  forOtherEnvironments,
  propose,
  requireChangeable,
} from '../../core/entries/review.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { fieldKeys } from '../../core/entries/sources.ts'
import { withStoredCopies } from '../../core/entries/stored-copies.ts'
import { copySteps, mark, withStore } from '../../core/entries/write.ts'
import { denied } from '../../core/entries/refusals.ts'
import { projectPart, renamed } from '../../core/entries/unfinished-rename.ts'
import { renameEnvVar } from './rename-env-var.ts'
import { type Target, targetOf } from './rename-target.ts'
import { RENAMING_TO, isCopy } from '../../hub/formats/marks.ts'
import { envVarPath, renamePath } from '../../hub/edit/declaration-path.ts'
import { commandLine } from '../../base/findings/command-line.ts'

/** @throws {CommandError | ProblemsError | VaultError} */
export function renameEntry(
  hub: OpenHub,
  name: string,
  newName: string,
  options: ChangeOptions,
): Promise<EntryChanged> {
  return inSession(hub, options, 'change', async (session) => {
    const { entry: found, variable } = await findNamed(session, name)
    if (variable !== undefined) return renameEnvVar(session, { entry: found, variable }, newName, options)
    await requireChangeable(session, found)
    const marks = found.stored?.customMetadata ?? {}
    if (found.kind === 'connection' && marks[SOURCE] === 'sync' && session.target.airflowWrites === true)
      throw new CommandError(
        'entry-decided-elsewhere',
        `${titleOf(found)} was saved in Airflow, and has a row in its database`,
        {
          hint: 'in Airflow, create it with the new ID, then delete the old one',
        },
      )
    const interrupted = interruptedHistory(marks, versionOf(found))
    if (interrupted !== undefined)
      throw new CommandError('entry-unfinished', `${titleOf(found)} cannot be renamed: ${interrupted}`, {
        hint: 'run the interrupted command again first',
      })
    await requireNotRevoked(session, found)
    const content = await readContent(session, found)
    if (content === undefined) throw entryMissingError(session, found)
    const { data } = content
    if (data === undefined) throw await denied(session, found, 'read')
    const history = await withStore(session, found, (kv) =>
      readHistory(kv, { path: found.path, version: versionOf(found), data }),
    )
    const { target, present, newer } = await targetOf(session, found, newName, history)
    await withStore(session, target, (kv, seen) => requireUnrevoked(kv, seen, data))
    if ((found.declared ?? target.declared)?.rotate !== undefined)
      await (await import('../../core/rotation/journal.ts')).Journal.requireFinished(session, found)
    const declared = renamed(target, found.id).copies ?? []
    const stored = await withStoredCopies(session, { ...found, copies: declared })
    const entry = { ...found, copies: [...new Set([...declared, ...(stored.copies ?? [])])] }
    const { copies } = renamed(stored, target.id)
    await requireCopiesWritable(session, found, copies)
    const edits = redeclared(session, entry, target)
    const losses: string[] = []
    const changed = await propose(
      session,
      {
        action: 'rename',
        newId: target.id,
        newPath: target.path,
        entry,
        edits,
        fields: [],
        notes: [
          `DAGs and services that look up ${titleOf(entry)} will no longer find it in Vault`,
          ...(newer ? [`${titleOf(target)} was changed after this rename began, and keeps its value`] : []),
          ...(await oldRowNotes(session, entry)),
          ...forOtherEnvironments(session, edits, (other) => `the next apply to environment ${other} renames it there`),
        ],
        undo: commandLine(`rename ${nameOf(hub, target)} ${nameOf(hub, entry)}`),
        announce: () => pointTo(session, entry, target.id),
        save: () => copyHistory(session, entry, target, { ...history, present }, losses),
        finish: (version) => [
          () =>
            logRevocation(hub, session, {
              kind: 'renamed-entry',
              name: `${entry.kind}:${entry.id}`,
              to: `${target.kind}:${target.id}`,
            }),
          async () => {
            const map = versionMap(history.numbers, version, present)
            const moved = { ...copiedMarks(marks, 'move', map), [RENAMED_FROM]: entry.id }
            const now = await storedAt(session, target)
            await mark(session, { ...target, stored: now }, version, { ...moved, ...(newer && now?.customMetadata) })
          },
          () => labelCopies(session, { ...target, copies }),
          ...copySteps(session, { ...target, copies }, { kind: 'put', data: newer ?? data }),
          ...copySteps(session, entry, { kind: 'delete' }),
          // Delete all versions at the old path, because older versions often contain the current password. If they
          // were kept, they would stay readable even after the renamed entry is revoked or moved to another project.
          async () => {
            await withStore(session, entry, (kv, seen) => remove(kv, seen, 'all'))
            await pointTo(session, entry, undefined)
          },
        ],
      },
      options,
    )
    for (const loss of losses) warn(session.observer, loss, undefined, 'entry-history-lost')
    return { ...changed, notes: [...changed.notes, ...losses] }
  })
}

/**
 * Fails unless the token can write the entry's shared copies under the new id. Other teams read a shared entry through
 * these copies.
 *
 * A team's policies list each copy by id, so they may not cover the new id. Renaming anyway would leave the other teams
 * without the entry until someone runs `plenum apply` for all projects.
 */
async function requireCopiesWritable(
  { client, mount, signal }: Session,
  entry: Entry,
  copies: Entry['copies'] = [],
): Promise<void> {
  const paths = copies.map((path) => `${mount}/data/${path}`)
  const may = await capabilitiesOn(client, paths, signal)
  if (paths.every((path) => may(path, 'create', 'update') !== false)) return
  throw new CommandError(
    'entry-denied',
    `${titleOf(entry)} is shared with other projects, and your token is not allowed to write their copies under the new id`,
    {
      hint: 'ask someone with the `operator` role to rename the entry',
    },
  )
}

/**
 * Fails if the entry or its project is revoked. A revocation denies access by path, so a rename would make the entry
 * readable again at its new path.
 * @throws {CommandError | VaultError}
 */
async function requireNotRevoked(session: Session, { kind, id, project }: Entry): Promise<void> {
  const { revokedNames } = await import('../revoke/index.ts')
  const names = await unlessDenied(() => revokedNames(session, 'all'))
  const of = [`${kind}:${id}`, `project:${project}`].find((name) => names !== 'hidden' && names.includes(name))
  if (of !== undefined)
    throw new CommandError(
      'revocation-in-force',
      `${visible(of)} is revoked, and renaming the entry would let Airflow read it again`,
      {
        hint: `replace the value first; ${liftHint(of)}`,
      },
    )
}

/**
 * Labels new copies before they get data, so that after a kill they do not look like the other teams' own entries. A
 * user's token may not label an empty path, and does so after writing the data.
 */
function labelCopies(session: Session, target: Entry): Promise<void> {
  return withStore(session, target, async (kv) => {
    for (const path of target.copies ?? [])
      await unlessDenied(() => labelEmptyCopy(kv, { hub: session.hub.name, path: target.path }, path))
  })
}

/** Sets or clears the mark at the old path. Fails, and leaves the mark, if the entry has a newer version. */
async function pointTo(session: Session, entry: Entry, id: string | undefined): Promise<void> {
  await withStore(session, entry, async (kv, { path, version }) =>
    writeMarks(kv, await requireUnchanged(kv, { path, version }), ({ [RENAMING_TO]: _old, ...rest }) =>
      id === undefined ? rest : { ...rest, [RENAMING_TO]: id },
    ),
  )
}

function storedAt({ client, mount }: Session, { path }: Entry): Promise<Entry['stored']> {
  return readSecretVersions(client, mount, path)
}

function redeclared(session: Session, entry: Entry, target: Entry): FileEdits {
  const { hub } = session
  const edits = new FileEdits(session)
  for (const { hub: its, entry: other, field } of allCopiers(session, entry))
    edits.edit(decidingPath(its, other, field).file, (text) =>
      setValue(text, [...fieldKeys(its, text, other, field), 'vault', 'path'], declaredPath(hub, target.path)),
    )
  for (const [option, secret] of hub.airflow.options)
    if (entry.kind === 'secret' && secret === entry.id)
      throw new CommandError('entry-in-use', `Airflow reads the option ${option} from ${titleOf(entry)}`, {
        hint: "remove the option from airflow.options first, and update Airflow's settings afterwards",
      })
  if (entry.declared === undefined) return edits
  const name = target.id.slice(projectPart(entry).length)
  for (const { file, keys } of writtenPlaces(session, edits, entry.declared))
    edits.edit(file, (text) => renameKey(text, keys, name))
  // An entry that gets a former id back drops that line, which another project has if the entry has moved since.
  if (entry.declared.formerIds?.includes(target.id) === true)
    for (const project of entry.kind === 'secret' ? [entry.declared.project] : hub.projects.map((one) => one.name)) {
      const { file, keys } = renamePath(hub, { ...target, project })
      if (writtenAt(edits.text(file), keys) !== undefined) edits.edit(file, (text) => setValue(text, keys, undefined))
    }
  const renaming = renamePath(hub, entry.declared)
  edits.edit(renaming.file, (text) => setValue(text, renaming.keys, name))
  for (const one of entry.declared.envVars ?? []) {
    const { file, keys } = envVarPath(hub, entry.declared.project, one.name)
    edits.edit(file, (text) => setValue(text, [...keys, entry.kind], name))
  }
  return isKeptInMemory(hub, entry) ? withAlerts(edits, [listedAs({ ...entry, id: name })]) : edits
}

/**
 * Copies the entry's versions to the target and returns the target's newest version. Adds a message to `losses` if some
 * history was not preserved.
 */
async function copyHistory(
  session: Session,
  entry: Entry,
  target: Entry,
  { present, ...history }: History & Pick<Target, 'present'>,
  losses: string[],
): Promise<number> {
  const written: number[] = []
  const newest = versionOf(target) + history.versions.length - present.length
  try {
    const { written: last, loss } = await withStore(session, target, (kv, seen) =>
      writeHistory(kv, seen, {
        ...history,
        announce: { command: 'rename', marks: { [RENAMED_FROM]: entry.id } },
        // A deleted copy's marks would make the entry look like a copy if the command is killed.
        ...(isCopy(seen.marks) && { openingMarks: () => ({ [RENAMED_FROM]: entry.id }) }),
        done: present.length,
        room: newest - (present[0] ?? versionOf(target) + 1) + 1,
        onWritten: (version) => written.push(version),
      }),
    )
    await withStore(session, target, (kv) => saveRecords(kv, last))
    await withStore(session, entry, requireUnchanged)
    if (loss !== undefined) losses.push(loss)
    return newest
  } catch (error) {
    // Remove the versions that were copied so far. Otherwise Vault would serve an old password under the new id.
    if (written.length > 0) await withStore(session, target, (kv) => removeVersions(kv, target.path, written))
    if (!isLostAnswer(error)) throw error
    throw new CommandError(error.code, error.message, {
      hint: `the entry still has its old id; remove ${target.id} if it was partially copied, then try again`,
      cause: error,
    })
  }
}
