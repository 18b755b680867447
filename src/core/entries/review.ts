/**
 * The steps of every change to a single entry: describe the change without showing values, ask for confirmation, write
 * the files, then write to Vault.
 *
 * Invariant: the files and Vault change together. If Vault rejects the write, the files are restored. If Vault's
 * response is lost, the files keep the change, so that the next apply completes it.
 */
import { isDevelopment } from '../../hub/local-vault.ts'
import { capabilitiesOn } from '../apply/index.ts'
import {
  accessOf,
  type CustomMetadata,
  HUB,
  type Hub,
  isCopy,
  isMarked,
  isMarkedForOther,
  SOURCE,
} from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isLostAnswer, VaultError } from '../../vault/index.ts'
import { CommandError, messageOf } from '../../base/findings/failure.ts'
import { requireUnchanged } from '../store/index.ts'
import { shown } from '../runtime/open-hub.ts'
import { warnOfWrittenExpiry } from '../reconcile/expiry.ts'
import { publishHub } from '../reconcile/publish.ts'
import { requireLayoutApplied } from '../reconcile/team-guards.ts'
import { type Entry, isLive, type Kind, notMovedHint, notMoved, titleOf, versionOf } from './entry.ts'
import { FileEdits } from './file-edits.ts'
import type { EntryOptions, Session } from './find.ts'
import { readInventory } from './inventory.ts'
import { withStore } from './write.ts'
import { marksAddedBy } from '../../hub/formats/mark-table.ts'
import { RENAMED_FROM, PROJECT, RENAMING_TO } from '../../hub/formats/marks.ts'
import { METADATA_HINT, metadataProblem } from '../../hub/formats/metadata-limits.ts'
import { denied } from './refusals.ts'
import { hasWorktreeStore } from '../runtime/other-checkout.ts'
import { withLease } from '../lease/lease.ts'
import { recordEnvironment, requireApplied } from '../runtime/check-environment.ts'
import { requireNoRename } from './unfinished-rename.ts'
import { loginSource } from '../runtime/connect.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { hasOldWiring } from '../runtime/old-wiring.ts'
import { publishName } from './publish-name.ts'
import { envNameOf, isEnvVarEntry } from '../../hub/env-var-entry.ts'
import { restartNotes } from './restart-notes.ts'
import { declarationIn } from './sources.ts'
import { requireSplit } from '../apply/unsplit.ts'
import { editsFiles } from '../runtime/visitor.ts'

export interface EntryReview {
  readonly action: 'add' | 'change' | 'restore' | 'remove' | 'rename'
  readonly kind: Kind
  readonly id: string
  readonly newId?: string
  /** Set if the change is to this environment variable. `kind` and `id` then name the entry that has its value. */
  readonly envVar?: string
  /** What the user must do for running programs to get the variable. */
  readonly afterwards?: readonly string[]
  readonly environment: string
  /** The Vault's address, unless it is the embedded server. */
  readonly address?: string
  /** The version of the entry that the change is based on. 0 if the entry has no versions yet. */
  readonly follows: number
  /**
   * The changed fields. If the command also updates a field's source, such as an env file, `place` describes that
   * source.
   */
  readonly fields: readonly {
    readonly name: string
    readonly change: 'added' | 'changed' | 'removed'
    readonly place: string | null
  }[]
  readonly files: readonly string[]
  /** Warnings and side effects of the change. */
  readonly notes: readonly string[]
  /** The command that undoes the change. */
  readonly undo: string | null
}

export interface ChangeOptions extends EntryOptions {
  /** Asks for confirmation. Called only if something would change. */
  readonly approve: (review: EntryReview) => Promise<boolean>
  /** Asks for a new entry's project, if the hub has several. Without it, the operation fails. */
  readonly chooseProject?: ((names: readonly string[]) => Promise<string>) | undefined
  /** Stores a value that fails a format check, with a warning. */
  readonly allowInvalid?: boolean | undefined
}

export interface EntryChanged extends EntryReview {
  readonly status: 'saved' | 'unchanged' | 'declined'
  /** The entry's newest version after the change. */
  readonly version: number
  /** Errors from steps that ran after the change was saved. The next apply completes the failed steps. */
  readonly unfinished: readonly string[]
}

interface Proposal
  extends Pick<EntryReview, 'action' | 'newId' | 'envVar' | 'afterwards' | 'fields' | 'notes' | 'undo'> {
  readonly entry: Entry
  /** The entry's new path, for a rename. */
  readonly newPath?: string
  readonly edits: FileEdits
  /** Runs before the files change, so that Vault shows what was meant if the command is killed. */
  readonly announce?: () => Promise<void>
  /**
   * A function that makes the change in Vault and returns the newest version number. `save` is undefined if there is
   * nothing to change.
   */
  readonly save: (() => Promise<number>) | undefined
  /**
   * Returns the steps to run after saving: updating the entry's custom metadata and its copies in other teams' folders.
   */
  readonly finish: (version: number) => readonly (() => Promise<void>)[]
}

/**
 * Asks for approval of a change, then saves it to the files and to Vault.
 * @throws {CommandError | ProblemsError | VaultError}
 */
export async function propose(
  session: Session,
  { entry, newPath, edits, announce, save, finish, ...given }: Proposal,
  { approve }: ChangeOptions,
): Promise<EntryChanged> {
  const { hub } = edits.result()
  const summary = { ...ofEnvVar(session, entry, edits, given.action), ...given }
  const updatesPolicies = (summary.action === 'add' || summary.envVar !== undefined) && isOwnStore(session)
  const review: EntryReview = {
    kind: entry.kind,
    id: entry.id,
    environment: session.environment,
    ...(session.endpoint.kind === 'remote' && { address: session.endpoint.address }),
    follows: versionOf(entry),
    ...summary,
    files: edits.paths.map((path) => shown(path)),
    notes: [
      ...new Set([
        ...summary.notes,
        ...commonNotes(session, entry),
        ...(updatesPolicies ? [] : policyNotes(session, edits)),
      ]),
    ],
  }
  const untouched = { ...review, version: review.follows, undo: null, unfinished: [] }
  if (save === undefined) return { ...untouched, status: 'unchanged' }
  requireRoomForMarks(entry, summary.action)
  if (!(await approve(review))) return { ...untouched, status: 'declined' }
  session.signal.throwIfAborted()
  const unfinished: string[] = []
  const waiting: string[] = []
  const write = async (): Promise<number> => {
    const now = await withStore(session, entry, requireUnchanged)
    // An apply can turn the entry into a copy, or hand it over, without writing a version.
    if (now.isLive) requireOriginal(entry, now.marks)
    const project = entry.stored?.customMetadata[PROJECT]
    if (project !== undefined && now.marks[PROJECT] !== project)
      throw new CommandError('entry-race', `${titleOf(entry)} moved to another project, so your change was not saved`, {
        hint: 'update your checkout, then try again',
      })
    if (summary.action !== 'rename' && now.isLive) await requireNoRename(session, entry, now.marks)
    await announce?.()
    const version = await saveWithFiles(edits, save)
    const publish = async (): Promise<void> => {
      // A catalog without the record would make a new store pass for an earlier release's.
      if (isOwnStore(session)) await recordEnvironment(session)
      await publishHub(hub, { ...session, project: entry.project }, session.hub)
    }
    const names = [summary.envVar ?? [], summary.newId ?? []].flat()
    const list = async (): Promise<void> =>
      void waiting.push(
        ...(await publishName(session, { hub, project: entry.project, names, isEdited: edits.changesDeclarations })),
      )
    for (const step of [
      ...finish(version),
      ...(edits.changesDeclarations ? [publish] : []),
      ...(summary.envVar && editsFiles(session) ? [list] : []),
    ]) {
      try {
        await step()
      } catch (error) {
        if (!(error instanceof VaultError || error instanceof CommandError)) throw error
        unfinished.push(error.message)
      }
    }
    return version
  }
  // With team folders, an entry has copies or an apply may be moving it.
  const hasSeveralPaths = summary.action === 'rename' || hub.teams !== undefined
  const version = await (hasSeveralPaths ? withLease(session, { project: entry.project }, write) : write())
  if (summary.action !== 'remove') await warnOfWrittenExpiry(hub, [newPath ?? entry.path], session)
  const afterwards = review.afterwards && { afterwards: [...waiting, ...review.afterwards] }
  return { ...review, ...afterwards, status: 'saved', version, unfinished }
}

function ofEnvVar(
  session: Session,
  entry: Entry,
  edits: FileEdits,
  action: EntryReview['action'],
): Pick<EntryReview, 'envVar' | 'afterwards'> {
  const declared = isEnvVarEntry(entry) ? (declarationIn(edits.result(), entry) ?? entry.declared) : undefined
  const envVar = envNameOf(declared ?? entry)
  const change = action === 'remove' ? 'removed' : isLive(entry.stored) ? 'changed' : 'added'
  return envVar === undefined ? {} : { envVar, afterwards: restartNotes(session, declared, ['value'], change) }
}

/** Runs a step that follows a saved change. Its failure must not hide that the change was saved. */
export async function afterSaving<T extends EntryChanged>(changed: T, step: () => Promise<T>): Promise<T> {
  if (changed.status !== 'saved') return changed
  return step().catch((error: unknown) => ({ ...changed, unfinished: [...changed.unfinished, messageOf(error)] }))
}

/**
 * Throws if Vault would reject the entry's custom metadata. This is checked in advance because the metadata is written
 * after the value, so a rejection would leave the change incomplete.
 */
function requireRoomForMarks(entry: Entry, action: EntryReview['action']): void {
  if (action === 'remove') return
  const present = entry.stored?.customMetadata ?? {}
  const added = marksAddedBy(action === 'rename' ? 'rename' : 'set')
  const keys = [...added, ...(versionOf(entry) === 0 ? marksAddedBy('create') : [])]
  const marks = Object.fromEntries(keys.map((key) => [key, key === RENAMED_FROM ? entry.id : '1']))
  const problem = metadataProblem({ ...present, ...marks })
  if (problem !== undefined)
    throw new CommandError('vault-too-large', visible(`${titleOf(entry)}: ${problem}`), { hint: METADATA_HINT })
}

/**
 * Throws if the entry cannot be changed. Called before prompting, so that the user does not type a value in vain.
 * @throws {CommandError | VaultError}
 */
export async function requireChangeable(session: Session, entry: Entry): Promise<void> {
  const { hub, client, mount, signal } = session
  const marks = entry.stored?.customMetadata ?? {}
  if (isMarkedForOther(marks, hub.name))
    throw new CommandError('entry-decided-elsewhere', `${titleOf(entry)} belongs to hub ${visible(marks[HUB] ?? '')}`, {
      hint: 'change the entry from the hub that manages it',
    })
  if (!isMarked(marks)) requireApplied(session)
  if (isLive(entry.stored)) requireOriginal(entry, marks)
  if (isEnvVarEntry(entry)) await requireSplit(session, entry.project)
  const path = `${mount}/data/${entry.path}`
  const may = await capabilitiesOn(client, [path], signal)
  if (may(path, 'create', 'update', 'patch') === false) throw await denied({ hub, client, signal }, entry, 'write')
  // An apply cannot change the layout during an unfinished rename, so the usual hint would be a dead end.
  const finishRename =
    'set `teams` to the value that Vault uses, finish the rename of this entry, then change `teams` again'
  await requireLayoutApplied(hub, client, signal, RENAMING_TO in marks ? finishRename : undefined)
  if (hub.teams === undefined || entry.declared === undefined || isLive(entry.stored)) return
  const sameId = (await readInventory({ hub, client, signal })).filter(
    ({ kind, id }) => kind === entry.kind && id === entry.id,
  )
  const misplaced = notMoved(hub, entry, sameId)
  if (misplaced !== undefined)
    throw new CommandError('entry-decided-elsewhere', `${titleOf(entry)}: ${misplaced}`, { hint: notMovedHint() })
}

/** A copy of a shared entry cannot be changed, because the next apply would overwrite it with the owner's value. */
export function requireOriginal(entry: Entry, marks: CustomMetadata): void {
  if (isCopy(marks))
    throw new CommandError(
      'entry-decided-elsewhere',
      `${titleOf(entry)} at ${visible(entry.path)} is a copy of an entry at another path, so it cannot be changed directly`,
      {
        hint: `this plenum.yaml and Vault disagree on the entry's path: update your checkout, or run ${plenum('apply')} first`,
      },
    )
}

/** Whether the session has a local Vault's own login, which may change policies. */
export function isOwnStore(session: Session): boolean {
  return loginSource(session, session.endpoint) === 'embedded'
}

/** Returns a note for each other environment that the edits affect. */
export function forOtherEnvironments(session: Session, edits: FileEdits, note: (other: string) => string): string[] {
  const { hub, environment } = session
  if (!edits.changesContent) return []
  if (hub.overrides === undefined) return [...hub.environments.keys()].filter((name) => name !== environment).map(note)
  const before = new FileEdits(session).elsewhere()
  const declarations = (one: Hub | undefined): string =>
    JSON.stringify(one?.entries.map(({ path, fields }) => [path, ...fields]))
  return [...edits.elsewhere()]
    .filter(
      ([name, after]) =>
        after.envFiles.some((file) => edits.paths.includes(file)) ||
        declarations(after) !== declarations(before.get(name)),
    )
    .map(([name]) => note(name))
}

async function saveWithFiles(edits: FileEdits, save: () => Promise<number>): Promise<number> {
  try {
    edits.write()
    return await save()
  } catch (error) {
    if (!isLostAnswer(error)) {
      edits.revert()
      throw error
    }
    const files =
      edits.paths.length === 0 ? '' : `. The files were changed, and ${plenum('plan')} shows what remains to be applied`
    throw new CommandError(error.code, error.message, {
      hint: `Vault may or may not have saved the change: check the entry's history${files}`,
      cause: error,
    })
  }
}

function commonNotes(session: Session, { stored }: Entry): string[] {
  const { target, environment } = session
  const notes =
    stored?.customMetadata[SOURCE] === 'sync'
      ? [
          "this change does not update the entry's row in Airflow's database. If the entry is removed, tasks get that row",
        ]
      : []
  if (isOwnStore(session) && hasWorktreeStore(session))
    notes.push(
      'this worktree has its own store: make the change in the main checkout too, or it is lost with this folder',
    )
  const read = session.served?.environment ?? environment
  if (target.kind !== 'remote' && isDevelopment(environment) && read !== environment)
    notes.push(`this folder's containers read ${read}, not ${environment}: pass -e ${read} to change what they get`)
  if (hasOldWiring(session))
    notes.push(`Airflow's containers may not read this store until you run ${plenum('upgrade', environment)}`)
  return notes
}

export function policyNotes({ hub, target }: Session, edits: FileEdits): string[] {
  if (!edits.changesDeclarations) return []
  const before = accessOf(hub, target).policies
  const changed = [...accessOf(edits.result().hub, target).policies].filter(([name, text]) => before.get(name) !== text)
  return changed.map(([name]) => `policy ${name} must also be updated: run ${plenum('apply')} afterwards`)
}
