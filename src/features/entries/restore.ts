/** Restores an older version of an entry as a new version, and updates the files that define its fields. */
import { unlessDenied } from '../../core/apply/index.ts'
import { findWhole } from '../../core/entries/env-vars.ts'
import { readSecret } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { changeFields } from '../../core/entries/change-fields.ts'
import { differences, readContent } from '../../core/entries/content.ts'
import { fieldsOf } from '../../hub/index.ts'
import { type Entry, titleOf, versionOf } from '../../core/entries/entry.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { entryMissingError, inSession, nameOf, type Session } from '../../core/entries/find.ts'
import type { LoginCheck } from '../rotate/index.ts'
import { hasSavedDeclaration, undelete } from './remove.ts'
import {
  afterSaving,
  type ChangeOptions,
  type EntryChanged,
  propose,
  requireChangeable,
  requireOriginal,
} from '../../core/entries/review.ts'
import { needsDeclaration, undeclaredWarning } from '../../core/entries/summary.ts'
import { withStore } from '../../core/entries/write.ts'
import { undelete as undeleteStored } from '../../core/store/index.ts'
import { denied } from '../../core/entries/refusals.ts'
import { served } from './serve-added.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'

export interface EntryRestored extends EntryChanged {
  /**
   * The result of testing the restored credential against the system that it logs in to. Set only if the restore
   * changed an entry that has a `rotate` rule.
   */
  readonly login?: LoginCheck
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function restoreEntry(
  hub: OpenHub,
  name: string,
  version: number,
  options: ChangeOptions,
): Promise<EntryRestored> {
  return inSession(hub, options, 'change', async (session) => {
    const entry = await findWhole(session, name, `restore ${version}`)
    const saved = await restoreVersion(session, entry, version, options)
    const restored = isEnvVarEntry(entry) && entry.declared === undefined ? await served(session, saved) : saved
    if (entry.declared?.rotate === undefined) return restored
    // A visitor must not make this machine connect to a host, or run a rule's command.
    const check = `the restored login was not tested: run ${plenum(`rotate ${nameOf(session, entry)} --check`)}`
    if (session.visitor !== undefined) return { ...restored, notes: [...restored.notes, check] }
    return afterSaving(restored, () => withTestedLogin(session, entry, restored))
  })
}

async function withTestedLogin(session: Session, entry: Entry, restored: EntryChanged): Promise<EntryRestored> {
  const { Journal } = await import('../../core/rotation/journal.ts')
  const { checkRotatedEntries } = await import('../rotate/index.ts')
  if ((await Journal.peek(session, entry))?.open)
    warn(
      session.observer,
      `the rotation of ${titleOf(entry)} is unfinished`,
      `to keep the restored value, run ${plenum(`rotate ${nameOf(session, entry)} --abandon`)}`,
    )
  const [login] = await checkRotatedEntries(session, { names: [`${entry.kind}:${entry.id}`] })
  return login === undefined ? restored : { ...restored, login }
}

async function restoreVersion(
  session: Session,
  entry: Entry,
  version: number,
  options: ChangeOptions,
): Promise<EntryChanged> {
  const { hub, client, mount, signal } = session
  const wanted = entry.stored?.versions.find((one) => one.version === version)
  if (wanted === undefined || wanted.destroyed) throw noVersion(session, entry, version)
  await requireChangeable(session, entry)
  // An apply that renames an entry leaves a deleted copy at its former ID.
  requireOriginal(entry, entry.stored?.customMetadata ?? {})
  const isDeleted = stateOf(wanted) === 'deleted'
  if (isDeleted && version === versionOf(entry)) return undelete(session, entry, options)
  const content = await readContent(session, entry)
  if (content === undefined && entry.declared === undefined && needsDeclaration(hub, entry))
    throw entryMissingError(session, entry)
  if (content !== undefined && content.data === undefined) throw await denied(session, entry, 'read')
  const undeclared = undeclaredWarning(hub, entry, nameOf(session, entry))
  if (undeclared !== undefined && wasDeclared(session, entry)) warn(session.observer, ...undeclared)
  if (isDeleted) {
    const first = await makeReadable(session, entry, version, options)
    if (first.status !== 'saved') return first
  }
  const old = await unlessDenied(() => readSecret(client, mount, entry.path, { version, exactNumbers: true, signal }))
  if (old === 'hidden') throw await denied(session, entry, 'read')
  if (old.kind !== 'found') throw noVersion(session, entry, version)
  const changes = differences(content?.fields ?? new Map(), fieldsOf(entry, old.data))
  return changeFields(session, { entry, content, changes, restored: old.data }, options)
}

/** Checks whether an undeclared entry used to be declared in plenum.yaml. */
function wasDeclared(session: Session, entry: Entry): boolean {
  const { project } = entry
  return (
    needsDeclaration(session.hub, entry) ||
    (project !== undefined && hasSavedDeclaration(session, { ...entry, project }))
  )
}

/**
 * Undeletes a version after confirmation. This is the first step of restoring a deleted version: Plenum must be able to
 * read the version to show what the restore would change.
 */
function makeReadable(session: Session, entry: Entry, version: number, options: ChangeOptions): Promise<EntryChanged> {
  const save = async (): Promise<number> => {
    await withStore(session, entry, (kv, seen) => undeleteStored(kv, seen, version))
    return versionOf(entry)
  }
  const notes = [`version ${version} is deleted: this step only undeletes it, so that it can then be restored`]
  return propose(
    session,
    { action: 'restore', entry, edits: new FileEdits(session), fields: [], notes, undo: null, save, finish: () => [] },
    options,
  )
}

function noVersion(session: Session, entry: Entry, version: number): CommandError {
  return new CommandError('entry-version', `Vault has no version ${version} of ${titleOf(entry)}`, {
    hint: `run ${plenum(`history ${nameOf(session, entry)}`)} to list the available versions`,
  })
}
