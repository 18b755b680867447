/**
 * Removes an entry, and undoes a removal. A removal soft-deletes the newest version in Vault. It also backs up every
 * file that declares or overrides the entry, so that the declaration can be restored. The backups are in
 * `removed/` and contain no secrets.
 */
import { existsSync, rmSync } from 'node:fs'
import { findNamed, type ResolvedName } from '../../core/entries/env-vars.ts'
import { isPrivateStore } from '../../core/reconcile/private-store.ts'
import { type DeclaredEntry, overridePath, setValue, writtenAt } from '../../hub/index.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import {
  allCopiers,
  type DeclarationFile,
  declareExternal,
  possiblePlaces,
  requireNotExcluded,
  writtenPlaces,
} from '../../core/entries/declarations.ts'
import { isRevokedVersion } from '../../hub/formats/marks.ts'
import { keptCopyNotes } from '../../core/entries/alert-list.ts'
import { type Entry, isLive, titleOf, versionOf } from '../../core/entries/entry.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { inSession, entryMissingError, nameOf, type Session } from '../../core/entries/find.ts'
import {
  type ChangeOptions,
  type EntryChanged,
  forOtherEnvironments,
  propose,
  requireChangeable,
} from '../../core/entries/review.ts'
import { declarationIn } from '../../core/entries/sources.ts'
import { needsDeclaration, undeclaredWarning } from '../../core/entries/summary.ts'
import { twinsNotRemoved } from '../../core/entries/twins.ts'
import { copySteps, writeSteps } from '../../core/entries/write.ts'
import { removePointer } from './env-var.ts'
import { oldRowNotes } from './old-row.ts'
import { prepareHandBack } from './to-database.ts'
import { COMMENT_KINDS } from '../../hub/edit/entry-comment.ts'
import { entryCommentAt, setEntryComment } from '../../hub/edit/yaml-edit.ts'
import { otherBranchWith } from './other-branch.ts'
import { readSavedDeclaration, savedDeclarationPath, saveDeclaration } from './saved-declarations.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'
import { isEnvVarEntry, isPointer } from '../../hub/env-var-entry.ts'
import { served } from './serve-added.ts'
import { valueAt } from '../../hub/value.ts'
import { editsFiles } from '../../core/runtime/visitor.ts'
import { withMarkedCopies } from '../../core/entries/stored-copies.ts'

export interface RemoveOptions extends ChangeOptions {
  /** Hands a variable back to Airflow's database, in this environment only. */
  readonly toDatabase?: boolean | undefined
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function removeEntry(hub: OpenHub, name: string, options: RemoveOptions): Promise<EntryChanged> {
  return inSession(hub, options, 'change', async (session) =>
    removeNamed(session, await findNamed(session, name), options),
  )
}

export async function removeNamed(
  session: Session,
  { entry, variable }: ResolvedName,
  options: RemoveOptions,
): Promise<EntryChanged> {
  if (variable === undefined && !isEnvVarEntry(entry)) return removeIn(session, entry, options)
  if (options.toDatabase === true) throw usageError("--to-database applies only to Airflow's variables")
  const isOwn = variable === undefined || !isPointer(variable)
  return served(
    session,
    await (isOwn ? removeIn(session, entry, options) : removePointer(session, { entry, variable }, options)),
  )
}

async function removeIn(session: Session, found: Entry, options: RemoveOptions): Promise<EntryChanged> {
  const entry = await withMarkedCopies(session, found)
  const { declared, stored } = entry
  const staysDeclared = declared !== undefined && !editsFiles(session)
  if ((declared === undefined || staysDeclared) && !isLive(stored)) throw entryMissingError(session, entry)
  const inCheckout = `run ${plenum(`remove ${nameOf(session, entry)}`)} in the hub's repository`
  if (staysDeclared && !declared.external)
    throw new CommandError('entry-decided-elsewhere', `${titleOf(entry)} is set in plenum.yaml`, { hint: inCheckout })
  await requireChangeable(session, entry)
  if (declared?.rotate !== undefined)
    await (await import('../../core/rotation/journal.ts')).Journal.requireFinished(session, entry)
  const users = [
    ...new Set(allCopiers(session, entry).map((one) => `${one.field} of ${titleOf(one.entry)}`)),
    ...(declared?.envVars ?? []).slice(isEnvVarEntry(entry) ? 1 : 0).map(({ name }) => `${name} under env_vars`),
  ]
  if (users.length > 0)
    throw new CommandError('entry-in-use', `${titleOf(entry)} is referenced by ${users.join(', ')}`, {
      hint: 'change or remove those references first',
    })
  const edits = new FileEdits(session)
  const handBack = options.toDatabase === true ? await prepareHandBack(session, entry) : undefined
  const isExcluded = handBack !== undefined && declared !== undefined && excludeHere(session, edits, declared)
  const written = declared === undefined || isExcluded || staysDeclared ? [] : writtenPlaces(session, edits, declared)
  const places = written.map((place) => ({ ...place, before: edits.text(place.file) }))
  for (const { file, keys } of places) edits.edit(file, (text) => setValue(text, keys, undefined))
  const branch = written[0] && (await isPrivateStore(session)) ? otherBranchWith(session, written[0]) : undefined
  const elsewhere = (other: string): string =>
    declared?.external === true
      ? `if the entry also exists in environment ${other}, it remains there until you run ${plenum(`remove ${nameOf(session, entry)}`, other)}`
      : `the next ${plenum('apply', other)} will also delete the entry in that environment`
  return propose(
    session,
    {
      action: 'remove',
      entry,
      edits,
      fields: [],
      notes: [
        ...keptCopyNotes(session.hub, entry),
        ...(staysDeclared ? [`the entry stays declared, and counts as missing until you ${inCheckout}`] : []),
        ...(stored === undefined
          ? [
              `this entry is not stored in Vault, so there will be no value to restore; its declaration will be backed up in ${shown(savedDeclarationPath(session, entry, places[0]))}`,
            ]
          : []),
        ...(branch === undefined
          ? []
          : [
              `branch ${branch} still declares this entry, and loses it too. To keep it there, delete only its lines from plenum.yaml`,
            ]),
        ...(handBack?.notes ?? (await oldRowNotes(session, entry))),
        ...twinsNotRemoved(session, entry),
        ...(isExcluded
          ? [`other environments keep the entry in Vault: ${session.environment} gets an override that leaves it out`]
          : forOtherEnvironments(session, edits, elsewhere)),
      ],
      ...(handBack?.writeRow && { announce: handBack.writeRow }),
      undo:
        stored === undefined || isExcluded || isRevokedVersion(stored.customMetadata, versionOf(entry))
          ? null
          : commandLine(`restore ${nameOf(edits.result(), { kind: entry.kind, id: entry.id })} ${versionOf(entry)}`),
      save() {
        deleteSavedDeclaration(session, declared)
        for (const place of places) saveDeclaration(session, entry, place.before, place)
        return writeSteps(session, entry, { kind: isLive(stored) ? 'delete' : 'none' }).save()
      },
      finish: () => [
        () => logRevocation(session, session, { kind: 'removed-entry', name: `${entry.kind}:${entry.id}` }),
        ...copySteps(session, entry, { kind: 'delete' }),
      ],
    },
    options,
  )
}

/** Leaves the entry out of this environment. Returns false, without an edit, if no other one shares the declaration. */
function excludeHere(session: Session, edits: FileEdits, declared: DeclaredEntry): boolean {
  const { hub, environment } = session
  const overridden = edits.elsewhere()
  const isShared = [...hub.environments.keys()].some(
    (name) => name !== environment && overridden.get(name)?.leftOut?.has(`variable:${declared.id}`) !== true,
  )
  if (!isShared || declared.override?.isOnlyHere === true) return false
  const { file, keys } = overridePath(hub, declared, environment)
  edits.edit(file, (text) => setValue(text, keys, null))
  return true
}

/** Undeletes the entry's newest version. The token does not need permission to read that version. */
export async function undelete(session: Session, found: Entry, options: ChangeOptions): Promise<EntryChanged> {
  const edits = new FileEdits(session)
  const notes = found.declared === undefined ? declareAgain(session, edits, found) : []
  const declared = found.declared ?? declarationIn(edits.result(), found)
  const entry = await withMarkedCopies(session, { ...found, copies: declared?.copies ?? found.copies })
  return propose(
    session,
    {
      action: 'restore',
      entry,
      edits,
      fields: [],
      notes,
      undo: commandLine(`remove ${nameOf(edits.result(), entry)}`),
      save: writeSteps(session, entry, { kind: 'undelete' }).save,
      finish: () => [
        ...copySteps(session, entry, { kind: 'undelete' }),
        async () => deleteSavedDeclaration(session, declared),
      ],
    },
    options,
  )
}

/**
 * Restores the entry's declaration from the copy that was saved on removal. If there is no copy, declares the entry as
 * external. Returns notes to show before the user confirms.
 */
function declareAgain(session: Session, edits: FileEdits, entry: Entry): string[] {
  const { hub } = session
  if (!editsFiles(session)) return [undeclaredWarning(hub, entry, nameOf(session, entry))?.join(': ') ?? []].flat()
  requireNotExcluded(session, entry)
  const project =
    entry.project ??
    hub.projects.find(({ name }) => savedDeclarationsOf(session, { ...entry, project: name }).length > 0)?.name
  if (project === undefined)
    return needsDeclaration(hub, entry)
      ? [
          `the entry's project no longer exists: declare the restored entry in another project, or the next ${plenum('apply')} will delete it again`,
        ]
      : []
  const kept = savedDeclarationsOf(session, { ...entry, project })
  for (const [file, before] of new Map(kept.map((one) => [one.file, one.before]))) {
    const here = kept.filter((one) => one.file === file)
    edits.edit(file, (text) =>
      here.reduce((rest, { keys }) => setValue(rest, keys, undefined), before) === text
        ? before
        : here.reduce((grown, { keys }) => copyDeclaration(before, grown, keys), text),
    )
  }
  // Only its line makes a variable reach a program.
  if (kept.length > 0 || !(needsDeclaration(hub, entry) || isEnvVarEntry(entry))) return []
  declareExternal(session, edits, { ...entry, project })
  return ["this machine has no backup of the entry's declaration, so the entry will be declared with `external: true`"]
}

function copyDeclaration(from: string, to: string, keys: readonly string[]): string {
  const copied = setValue(to, keys, writtenAt(from, keys))
  return COMMENT_KINDS.reduce((text, kind) => {
    const comment = entryCommentAt(from, keys, kind)
    return comment === undefined ? text : setEntryComment(text, [keys], kind, comment)
  }, copied)
}

/** Checks whether this machine has a saved copy of the declaration that `removeIn` removed. */
export function hasSavedDeclaration(open: OpenHub, entry: Entry & { readonly project: string }): boolean {
  return savedDeclarationsOf(open, entry).length > 0
}

/**
 * Returns each location where the removed entry was declared, together with the file's contents from before the
 * removal.
 */
function savedDeclarationsOf(
  open: OpenHub,
  entry: Entry & { readonly project: string },
): (DeclarationFile & { readonly before: string })[] {
  return possiblePlaces(open, entry, !existsSync(savedDeclarationPath(open, entry))).flatMap((place) => {
    const before = readSavedDeclaration(open, entry, place)
    const keys = renamedKeys(before, place.keys, entry) ?? place.keys
    return writtenAt(before, keys) === undefined ? [] : { ...place, keys, before }
  })
}

/** The line of a renamed environment variable has its name in Vault only as `vault_name`. */
function renamedKeys(text: string, keys: readonly string[], entry: Entry): string[] | undefined {
  const lines = isEnvVarEntry(entry) ? writtenAt(text, keys.slice(0, -1)) : undefined
  const [key] = Object.entries(lines ?? {}).find(([, line]) => valueAt(line, ['vault_name']) === keys.at(-1)) ?? []
  return key === undefined ? undefined : [...keys.slice(0, -1), key]
}

function deleteSavedDeclaration(open: OpenHub, declared: DeclaredEntry | undefined): void {
  if (declared === undefined || !editsFiles(open)) return
  for (const place of [undefined, ...possiblePlaces(open, declared, declared.override?.isOnlyHere === true)])
    rmSync(savedDeclarationPath(open, declared, place), { force: true })
}
