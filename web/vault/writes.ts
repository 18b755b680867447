/**
 * Prepares the web UI's writes, so that the user can review them before saving. A prepared write contains a description
 * of the change (without values) and the steps to execute. The steps use `core/store`. They write the entry's data,
 * then its custom metadata, then the copies that other teams read.
 */
import type { JsonObject } from '../../src/airflow/connection.ts'
import { groupBy } from '../../src/base/collections/groups.ts'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import {
  changedFields,
  type CopyChange,
  copyUpdate,
  type KvVersion,
  noteChanges,
  remove,
  saveRecords,
  undelete,
  writeMarks,
  writeVersion,
} from '../../src/core/store/index.ts'
import { looksLikeSetting } from '../../src/hub/env-var-values.ts'
import { WHOLE_HUB } from '../../src/hub/formats/entry-index.ts'
import { copyLoginMark } from '../../src/hub/formats/login-mark.ts'
import {
  copyMarks,
  type CustomMetadata,
  isMarkedFor,
  marksOf,
  SOURCE,
  UI_SOURCE,
  WRITTEN_VERSION,
} from '../../src/hub/formats/marks.ts'
import type { DeclarationRequest } from '../../src/hub/formats/ui-format.ts'
import { inStoredForm, missingParts, patchInStoredForm, rotationWarnings, valueFindings } from '../model/checks.ts'
import { declaredType, editedIn, isDefinedInConfig, isEditable, isWrittenByPlenum } from '../model/entry.ts'
import {
  type Changes,
  changesBetween,
  changesOf,
  dataOf,
  type Fields,
  fieldsOf,
  unusableReasonFromNames,
  unusableReason,
} from '../model/fields.ts'
import { isUri, rowsOf } from '../model/form.ts'
import { summaryOf } from '../model/published.ts'
import { deletionFindings } from '../model/usage.ts'
import { applyCommand } from '../format.ts'
import { counterpart, type EntrySnapshot } from './catalogs.ts'
import { indexedEntry } from './indexes.ts'
import { MAX_PARALLEL_REQUESTS, kvMount, readValues } from './kv.ts'
import { rememberWrite } from './memory.ts'
import { revocationCheck } from './revoked.ts'
import { hubIn } from './site.ts'
import { envNameOf } from '../../src/hub/env-var-entry.ts'

interface Step {
  readonly name: string
  readonly run: () => Promise<unknown>
  isDone?: boolean
}

export interface Write {
  readonly seen: EntrySnapshot
  /** The label of the confirm button, such as "Save version 8". */
  readonly action: string
  readonly changes?: Changes
  /** If Airflow will be unable to use the entry after this write, the reason why. */
  readonly loss?: string | undefined
  /** Problems that `plenum add` and `plenum set` would reject. A write with errors has no steps. */
  readonly errors?: readonly string[]
  readonly warnings?: readonly string[]
  readonly notes: readonly string[]
  /**
   * The change that a local `plenum ui` makes to plenum.yaml after the write, such as `add` if the write creates the
   * entry.
   */
  readonly declaration?: DeclarationRequest['change'] | undefined
  /** Whether this is an environment variable whose value looks like a setting. */
  readonly isSetting?: boolean
  /** The steps to run. Empty if the entry is skipped. */
  readonly steps: readonly Step[]
}

/** Returns whether the entry itself has been written. Later steps may still be pending. */
export function isWritten({ steps }: Write): boolean {
  return steps[0]?.isDone === true
}

/** Executes writes and returns the error of each one that failed. Calling it again resumes from the failed steps. */
export async function executeWrites(writes: readonly Write[]): Promise<Map<Write, unknown>> {
  const failures = new Map<Write, unknown>()
  await mapBounded(writes, MAX_PARALLEL_REQUESTS, (write) =>
    runSteps(write).catch((error: unknown) => failures.set(write, error)),
  )
  const changed = writes.filter(isWritten).map(({ seen }) => seen)
  for (const { env, entry } of changed) rememberWrite(env, entry)
  await addToChangeLists(changed)
  return failures
}

async function runSteps({ steps }: Write): Promise<void> {
  for (const step of steps) {
    if (!step.isDone) await step.run()
    step.isDone = true
  }
}

/**
 * Adds entries to their projects' change lists in Vault, so that other users see the changes. The web UI builds its
 * entry list from an index written at the last apply. The change lists tell the UI which entries to fetch again.
 */
async function addToChangeLists(changed: readonly EntrySnapshot[]): Promise<void> {
  for (const [env, inEnv] of groupBy(changed, (seen) => seen.env)) {
    await mapBounded(
      [...groupBy(inEnv, ({ entry }) => entry.catalog?.vaultName ?? WHOLE_HUB)],
      MAX_PARALLEL_REQUESTS,
      ([vaultName, ofProject]) =>
        noteChanges(
          kvMount(env),
          { hub: hubIn(env).hub, vaultName },
          ofProject.map(({ entry }) => entry.path),
        ),
    )
  }
}

export function skipped(seen: EntrySnapshot, why: string): Write {
  return { seen, action: 'Skipped', notes: [why], steps: [] }
}

/** Prepares a write that changes only the fields in `patch`. The other fields never pass through the browser. */
export function preparePatch(seen: EntrySnapshot, patch: Fields): Write {
  if (seen.history?.state !== 'there') return prepareReplace(seen, dataOf(patch))
  const isInText = (name: string) =>
    (isUri(seen.names) && !seen.names.includes(name) && !isUri([...patch.keys()])) ||
    (name.startsWith('extra.') && seen.names.includes('extra') && !patch.has('extra'))
  if (seen.entry.kind === 'connection' && [...patch.keys()].some(isInText))
    return skipped(seen, 'This field is stored inside a URI or a string of JSON. Open the entry to replace that.')
  return blockIfErrors(patchWrite(seen, patchInStoredForm(seen.entry, typeOf(seen), patch)))
}

function typeOf({ entry, history, summary }: EntrySnapshot): string | undefined {
  return (summaryOf(entry, history, undefined) ?? summary)?.type ?? declaredType(entry)
}

function patchWrite(seen: EntrySnapshot, patch: Fields): Write {
  const { entry, names } = seen
  if (![...patch.keys()].every((name) => isEditable(entry, name)))
    return skipped(seen, 'These fields are set in plenum.yaml. Change them there.')
  return {
    ...newVersion(seen, 'patch', dataOf(patch)),
    changes: changesOf(names, patch),
    loss: unusableReasonFromNames(entry, names, patch),
  }
}

/**
 * Prepares a write that replaces the whole entry with the user's input, normalized and validated as in `plenum add`.
 */
export function prepareReplace(seen: EntrySnapshot, entered: JsonObject): Write {
  const data = inStoredForm(seen.entry, entered)
  const { errors = [], loss, ...write } = putWrite(seen, data)
  if (write.steps.length === 0) return write
  const unusable = loss === undefined ? [] : [`Airflow cannot use this entry: ${loss}.`]
  return blockIfErrors({ ...write, errors: [...missingParts(seen.entry, data), ...unusable, ...errors] })
}

/** Prepares a write of the whole entry. If `current` is omitted, every written field counts as changed. */
function putWrite(seen: EntrySnapshot, data: JsonObject, current?: JsonObject): Write {
  const { env, entry, names } = seen
  if (isDefinedInConfig(entry))
    return skipped(seen, `This entry is set in plenum.yaml. Run ${applyCommand(env)} to write it.`)
  const unread = new Map(names.map((name) => [name, null]))
  const changes = changesBetween(unread, fieldsOf(data))
  return { ...newVersion(seen, 'put', data, current ?? dataOf(unread)), changes, loss: unusableReason(entry, data) }
}

function blockIfErrors(write: Write): Write {
  return write.errors?.length ? { ...write, steps: [], notes: [] } : write
}

/**
 * Downgrades validation errors to warnings, for a write that reuses values already stored in Vault. `plenum restore`
 * and `plenum promote` also accept such values.
 */
export function errorsAsWarnings({ errors = [], warnings = [], ...write }: Write): Write {
  return { ...write, warnings: [...errors, ...warnings] }
}

/** Adds warnings to a write that restores stored values, because they may have been replaced deliberately. */
export function withOldValues(write: Write, data: JsonObject): Write {
  const { seen, changes, steps, warnings = [] } = write
  if (steps.length === 0) return write
  const all = fieldsOf(data)
  const type = typeof data['conn_type'] === 'string' ? data['conn_type'] : ''
  const rows = rowsOf(seen.entry, type, [...all.keys()])
  const secrets = rows.flatMap(({ name, isSecret }) => (isSecret && all.has(name) && changes?.has(name) ? name : []))
  const earlier = `This restores an earlier value of ${secrets.join(', ')}. That value may no longer work, or it may have been replaced because it leaked.`
  return {
    ...write,
    warnings: [
      ...(secrets.length > 0 ? [earlier] : []),
      ...warnings,
      ...rotationWarnings(seen.env, seen.entry, [...(changes?.keys() ?? [])]),
    ],
  }
}

export async function prepareRestore(seen: EntrySnapshot, version: number): Promise<Write> {
  const data = await readValues(seen.env, seen.entry.path, version)
  return withOldValues(await restoreWrite(seen, version, data), data)
}

/**
 * Prepares a write that restores an earlier version. Fields set in plenum.yaml are not restored, because their old
 * values would cause drift.
 */
async function restoreWrite(seen: EntrySnapshot, version: number, data: JsonObject): Promise<Write> {
  const { env, entry, history } = seen
  if (history?.state !== 'there') return errorsAsWarnings(putWrite(seen, data))
  const old = fieldsOf(data)
  const current = await readValues(env, entry.path, history.number)
  const changes = changesBetween(fieldsOf(current), old)
  if (changes.size === 0) return skipped(seen, `Version ${version} has the same values as the current one.`)
  if (!isDefinedInConfig(entry)) return errorsAsWarnings({ ...putWrite(seen, data, current), changes })
  const patch = new Map([...old].filter(([name]) => changes.has(name) && isEditable(entry, name)))
  const kept = [...changes.keys()].filter((name) => !patch.has(name))
  const note = `These fields are set in plenum.yaml, so they are not restored: ${kept.join(', ')}.`
  if (patch.size === 0) return skipped(seen, note)
  const write = errorsAsWarnings(patchWrite(seen, patch))
  return kept.length === 0 ? write : { ...write, notes: [...write.notes, note] }
}

export async function prepareCopy({ env, entry, history }: EntrySnapshot, to: string): Promise<Write> {
  const target = await counterpart(to, entry)
  if (history?.state !== 'there') return skipped(target, `This entry does not exist in ${env}.`)
  // Do not read the values if the write will be skipped.
  const data = isDefinedInConfig(target.entry) ? {} : await readValues(env, entry.path, history.number)
  return errorsAsWarnings(putWrite(target, data))
}

export async function prepareDelete(seen: EntrySnapshot): Promise<Write> {
  const { env, entry, history } = seen
  if (history?.state !== 'there') return skipped(seen, `This entry does not exist in ${env}.`)
  if (isDefinedInConfig(entry))
    return skipped(seen, 'This entry is set in plenum.yaml. Delete it with `plenum remove`.')
  const usage = deletionFindings(entry.kind, await indexedEntry(env, entry), Date.now())
  const notes = [
    ...usage.notes,
    `${entry.kind === 'secret' ? 'Services' : 'Airflow'} will no longer be able to read this entry. You can undo this.`,
    ...skippedCopies(seen),
  ]
  return {
    seen,
    action: `Delete version ${history.number}`,
    warnings: usage.warnings,
    notes,
    declaration: 'remove',
    steps: deletionSteps(seen, 'delete', history.number),
  }
}

export function prepareUndelete(seen: EntrySnapshot): Write {
  const number = seen.history?.number ?? 0
  return {
    seen,
    action: `Undelete version ${number}`,
    declaration: isDefinedInConfig(seen.entry) ? undefined : 'restore',
    notes: skippedCopies(seen),
    steps: deletionSteps(seen, 'undelete', number),
  }
}

export function deletionSteps(seen: EntrySnapshot, kind: 'delete' | 'undelete', version: number): Step[] {
  const run = () =>
    (kind === 'delete' ? remove : undelete)(kvMount(seen.env, revocationCheck(seen)), {
      path: seen.entry.path,
      version,
    })
  return [{ name: 'the entry', run }, ...copySteps(seen, { kind })]
}

function skippedCopies({ env, entry, copies }: EntrySnapshot): string[] {
  const unconfirmed = entry.declared?.copies?.filter((path) => !copies.includes(path)) ?? []
  if (unconfirmed.length === 0) return []
  return [
    `These paths will not be updated, because Plenum cannot confirm that they are copies of this entry: ${unconfirmed.join(', ')}. If the entry should be shared there, run ${applyCommand(env)}.`,
  ]
}

function copySteps({ env, entry, copies }: EntrySnapshot, change: CopyChange): Step[] {
  return copies.map((path) => {
    const update = copyUpdate(kvMount(env), { hub: hubIn(env).hub, path: entry.path }, path, change)
    const run = async () => {
      if (!(await update()))
        throw new Error(
          `A copy of this entry was not updated, because it is in an unexpected state. Run ${applyCommand(env)} for details.`,
        )
    }
    return { name: `the copy ${path}`, run }
  })
}

function newVersion(seen: EntrySnapshot, kind: 'put' | 'patch', data: JsonObject, current?: JsonObject): Write {
  const { env, entry, history } = seen
  const kv = kvMount(env, revocationCheck(seen))
  const cas = history?.number ?? 0
  const writes = history?.versions.map(({ number, at }) => ({ version: number, at })) ?? []
  const before = { path: entry.path, version: cas, marks: history?.marks ?? {}, writes, summary: seen.summary }
  const change = { kind, data: sensitive(data), fields: changedFields(current && sensitive(current), sensitive(data)) }
  const marks = marksAfter(seen, change.fields)
  const copies = copySteps(seen, change)
  let written: KvVersion
  const write = async () => {
    written = await writeVersion(kv, before, change)
    if (marks === undefined) await saveRecords(kv, written)
  }
  const steps: Step[] = [
    { name: 'the entry', run: write },
    ...(marks ? [{ name: 'the entry’s metadata', run: () => writeMarks(kv, written, () => marks) }] : []),
    ...copies,
  ]
  const exists = history?.state === 'there'
  const notes = [
    ...(copies.length > 0 ? ['Also updates the entry’s copies in team folders.'] : []),
    ...skippedCopies(seen),
  ]
  if (entry.catalog?.teams === 'moving' && !entry.declared && entry.kind !== 'secret' && copies.length === 0)
    notes.push(`Team isolation is being set up. The next ${applyCommand(env)} copies this entry to its team’s folder.`)
  const [variable, value] = [envNameOf(entry), data['value']]
  return {
    seen,
    action: `Save version ${cas + 1}`,
    ...valueFindings(entry, data, { exists, type: typeOf(seen), names: kind === 'patch' ? seen.names : [] }),
    notes,
    declaration: exists ? undefined : 'add',
    isSetting: variable !== undefined && typeof value === 'string' && looksLikeSetting(variable, sensitive(value)),
    steps,
  }
}

/**
 * Returns the custom metadata to write with a new version, or undefined to leave the metadata unchanged.
 *
 * `WRITTEN_VERSION` is updated only for entries that are checked for drift. On any other entry, an import takes
 * this key to mean "nobody has edited this version", and would copy an old value over it.
 */
function marksAfter({ env, entry, history }: EntrySnapshot, changed: readonly string[]): CustomMetadata | undefined {
  const { catalog } = entry
  if (history?.state !== 'there') {
    // If this path used to hold a copy of a shared entry, drop the custom metadata that the copy left behind.
    const kept = Object.entries(history?.marks ?? {}).filter(([key]) => !Object.hasOwn(copyMarks('', '', 1), key))
    return {
      ...Object.fromEntries(kept),
      ...(catalog && marksOf({ hub: hubIn(env).hub, project: catalog.project, owner: catalog.owner ?? undefined })),
      [SOURCE]: UI_SOURCE,
    }
  }
  // If the entry was changed outside Plenum, do not mark the new version as written by Plenum. Doing so would hide the
  // drift, and the next apply would overwrite the outside change without confirmation.
  const hidesDrift = !isWrittenByPlenum(history) && editedIn(entry) !== 'here'
  const version = history.number + 1
  return isDefinedInConfig(entry) && isMarkedFor(history.marks, hubIn(env).hub) && !hidesDrift
    ? { ...copyLoginMark(history.marks, entry.declared?.rotate, changed, version), [WRITTEN_VERSION]: String(version) }
    : undefined
}
