/**
 * The way of every change to one entry: say what changes without a value, ask, write the files, then Vault.
 *
 * Invariant: files and Vault change together. If Vault refuses, the files are put back. If its answer is lost they stay,
 * so that the next apply finishes the change.
 */
import { rightsOn } from '../apply/index.ts'
import { accessOf, HUB, type Hub, isCopy, isMarked, isMarkedFor, SOURCE } from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isLostAnswer, VaultError } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { requireUnchanged } from '../store/index.ts'
import { shown } from '../runtime/open-hub.ts'
import { warnOfWrittenExpiry } from '../reconcile/expiry.ts'
import { publishHub } from '../reconcile/publish.ts'
import { requireLayoutApplied } from '../reconcile/team-guards.ts'
import { type Entry, isLive, type Kind, NOT_MOVED_HINT, notMoved, titleOf, versionOf } from './entry.ts'
import { FileEdits } from './file-edits.ts'
import type { EntryOptions, Session } from './find.ts'
import { readInventory } from './inventory.ts'
import { withStore } from './write.ts'
import { HISTORY_OPEN, OWN_KEYS, RENAMED_FROM, WRITTEN_VERSION } from '../../hub/marks.ts'
import { METADATA_HINT, metadataProblem } from '../../hub/metadata-limits.ts'
import { PENDING_SET } from '../replaced/index.ts'
import { denied } from './refusals.ts'

export interface EntryReview {
  readonly action: 'add' | 'change' | 'restore' | 'remove' | 'rename'
  readonly kind: Kind
  readonly id: string
  readonly newId?: string
  readonly environment: string
  /** The version that the change follows, or 0. */
  readonly follows: number
  /** `place` says where else than in Vault the field changes. */
  readonly fields: readonly {
    readonly name: string
    readonly change: 'added' | 'changed' | 'removed'
    readonly place: string | null
  }[]
  readonly files: readonly string[]
  /** What else follows from it. */
  readonly notes: readonly string[]
  /** The command that takes it back. */
  readonly undo: string | null
}

export interface ChangeOptions extends EntryOptions {
  /** Only called if something would change. */
  readonly approve: (review: EntryReview) => Promise<boolean>
}

export interface EntryChanged extends EntryReview {
  readonly status: 'saved' | 'unchanged' | 'declined'
  /** The newest version afterwards. */
  readonly version: number
  /** What failed after the change was saved, and is left to an apply. */
  readonly unfinished: readonly string[]
}

interface Proposal extends Pick<EntryReview, 'action' | 'newId' | 'fields' | 'notes' | 'undo'> {
  readonly entry: Entry
  /** Where a rename puts it. */
  readonly newPath?: string
  readonly edits: FileEdits
  /** Makes the change in Vault, and returns the newest version. Undefined when all is as it was asked for. */
  readonly save: (() => Promise<number>) | undefined
  /** The steps that follow: marks and copies. */
  readonly finish: (version: number) => readonly (() => Promise<void>)[]
}

/** @throws {CommandError | ProblemsError | VaultError} */
export async function propose(
  session: Session,
  { entry, newPath, edits, save, finish, ...said }: Proposal,
  { approve }: ChangeOptions,
): Promise<EntryChanged> {
  const { hub } = edits.result()
  const review: EntryReview = {
    kind: entry.kind,
    id: entry.id,
    environment: session.environment,
    follows: versionOf(entry),
    ...said,
    files: edits.paths.map((path) => shown(path)),
    notes: [...new Set([...said.notes, ...commonNotes(session, entry, edits)])],
  }
  const untouched = { ...review, version: review.follows, undo: null, unfinished: [] }
  if (save === undefined) return { ...untouched, status: 'unchanged' }
  requireRoomForMarks(entry, said.action)
  if (!(await approve(review))) return { ...untouched, status: 'declined' }
  session.signal.throwIfAborted()
  await withStore(session, entry, requireUnchanged)
  const version = await saveWithFiles(edits, save)
  const publish = () => publishHub(hub, { ...session, project: entry.project })
  const unfinished: string[] = []
  for (const step of [...finish(version), ...(edits.changesDeclarations ? [publish] : [])]) {
    try {
      await step()
    } catch (error) {
      if (!(error instanceof VaultError || error instanceof CommandError)) throw error
      unfinished.push(error.message)
    }
  }
  if (said.action !== 'remove') await warnOfWrittenExpiry(hub, [newPath ?? entry.path], session)
  return { ...review, status: 'saved', version, unfinished }
}

/** Marks are written after the value, where a refusal would leave the change unfinished. */
function requireRoomForMarks(entry: Entry, action: EntryReview['action']): void {
  if (action === 'remove') return
  const present = entry.stored?.customMetadata ?? {}
  const added = action === 'rename' ? [RENAMED_FROM, HISTORY_OPEN] : [PENDING_SET]
  const keys = [...added, WRITTEN_VERSION, ...(versionOf(entry) === 0 ? OWN_KEYS : [])]
  const marks = Object.fromEntries(keys.map((key) => [key, key === RENAMED_FROM ? entry.id : '1']))
  const problem = metadataProblem({ ...present, ...marks })
  if (problem !== undefined)
    throw new CommandError('vault-too-large', visible(`${titleOf(entry)}: ${problem}`), { hint: METADATA_HINT })
}

/** Refuses before anybody has typed a value. @throws {CommandError | VaultError} */
export async function requireChangeable({ hub, client, mount, signal }: Session, entry: Entry): Promise<void> {
  const marks = entry.stored?.customMetadata ?? {}
  if (isMarked(marks) && !isMarkedFor(marks, hub.name))
    throw new CommandError('entry-decided-elsewhere', `${titleOf(entry)} belongs to hub ${visible(marks[HUB] ?? '')}`, {
      hint: 'change it there',
    })
  // The next apply would overwrite the change with the original's value.
  if (isCopy(marks) && isLive(entry.stored))
    throw new CommandError('entry-decided-elsewhere', `${titleOf(entry)} is only a copy at ${visible(entry.path)}`, {
      hint: 'this plenum.yaml and Vault disagree on where it belongs: update your checkout, or run `plenum apply` first',
    })
  const path = `${mount}/data/${entry.path}`
  const may = await rightsOn(client, [path], signal)
  if (may(path, 'create', 'update', 'patch') === false) throw await denied({ hub, client, signal }, entry, 'write')
  await requireLayoutApplied(hub, client, signal)
  if (hub.teams === undefined || entry.declared === undefined || isLive(entry.stored)) return
  const sameId = (await readInventory({ hub, client, signal })).filter(
    ({ kind, id }) => kind === entry.kind && id === entry.id,
  )
  const misplaced = notMoved(hub, entry, sameId)
  if (misplaced !== undefined)
    throw new CommandError('entry-decided-elsewhere', `${titleOf(entry)}: ${misplaced}`, { hint: NOT_MOVED_HINT })
}

/** One note for each other environment that the edits reach. */
export function forOtherEnvironments(session: Session, edits: FileEdits, note: (other: string) => string): string[] {
  const { hub, environment } = session
  if (edits.paths.length === 0) return []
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
      edits.takeBack()
      throw error
    }
    const files = edits.paths.length === 0 ? '' : '; the files have the change, and `plenum plan` shows what is left'
    throw new CommandError(error.code, error.message, {
      hint: `whether Vault has saved it is not known: look at its history${files}`,
      cause: error,
    })
  }
}

function commonNotes(session: Session, { stored }: Entry, edits: FileEdits): string[] {
  const { hub, target, environment } = session
  const notes =
    stored?.customMetadata[SOURCE] === 'sync'
      ? ["sync brought it from Airflow's database, whose row stays as it is"]
      : []
  // An adoption with a compose service leaves the embedded store behind, which Airflow does not read.
  if (
    hub.environments.get('compose')?.kind === 'remote' &&
    target.kind === 'embedded' &&
    target.containers !== true &&
    target.listen === undefined
  )
    notes.push(
      `Airflow's containers read the environment compose, not ${environment}: add -e compose to change what they get`,
    )
  return [...notes, ...policyNotes(session, edits)]
}

export function policyNotes({ hub, target }: Session, edits: FileEdits): string[] {
  if (!edits.changesDeclarations) return []
  const before = accessOf(hub, target).policies
  const changed = [...accessOf(edits.result().hub, target).policies].filter(([name, text]) => before.get(name) !== text)
  return changed.map(([name]) => `policy ${name} has to follow: run \`plenum apply\` afterwards`)
}
