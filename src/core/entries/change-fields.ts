/**
 * Changes fields of one entry, both in the files that define them and in Vault. Used by `set`, `edit` and `restore`.
 */
import { MAY_BE_EMPTY } from '../../airflow/stored.ts'
import { randomBytes } from 'node:crypto'
import { normalizeConnType } from '../../airflow/index.ts'
import { entryData, entryFoldersOf, withReadableSources } from '../apply/index.ts'
import {
  assembleData,
  copyLoginMark,
  type DeclaredEntry,
  flattenData,
  type Hub,
  mergeMarks,
  parsePort,
  PORT_TEXT,
  readEnvLayers,
  resolveEntry,
  textOf,
  URI_FIELD,
} from '../../hub/index.ts'
import { type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import type { SecretData } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { checkoutId, withPendingSet } from '../replaced/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { requireUnrevoked, revokedFields } from '../store/index.ts'
import {
  type Changes,
  type Content,
  differences,
  isSame,
  lossOf,
  patchOf,
  replacing,
  UNREAD,
  type Value,
  type Values,
  withChanges,
} from './content.ts'
import { copiersOf, type Entry, isInSync, titleOf, versionOf } from './entry.ts'
import type { NamedEnvVar } from './env-vars.ts'
import { FileEdits } from './file-edits.ts'
import { nameOf, type Session } from './find.ts'
import { type ChangeOptions, type EntryChanged, type EntryReview, forOtherEnvironments, propose } from './review.ts'
import { typeOf } from './secrecy.ts'
import { requireAllowedReferences } from '../reconcile/new-references.ts'
import { agrees, changeSources, declarationIn, resolveOne } from './sources.ts'
import { recordChanged } from './shapes.ts'
import { twinsNotChanged } from './twins.ts'
import { checkValues, fernetKeyWarnings, unansweredWarnings } from './value-checks.ts'
import { variablePlaces } from './variable-places.ts'
import { withCurrentCopies, withStoredCopies } from './stored-copies.ts'
import {
  copySteps,
  finishCopies,
  firstMarks,
  outdatedCopies,
  withFieldNames,
  withStore,
  type Write,
  writeSteps,
} from './write.ts'
import { inHookForm } from '../../hub/hook-form.ts'
import { isRevokedVersion, PROJECT } from '../../hub/formats/marks.ts'
import { restartNotes } from './restart-notes.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'
import { editsFiles, hasCheckout } from '../runtime/visitor.ts'

interface FieldChanges {
  readonly entry: Entry
  readonly content: Content | undefined
  readonly changes: Changes
  /** The data of the version being restored. It is written unchanged, unless plenum.yaml defines the entry's values. */
  readonly restored?: SecretData
  /** Refuses a change that leaves fields incomplete or mismatched, instead of warning. */
  readonly mustBeComplete?: boolean
  /** Set if the user named this environment variable instead of its entry. */
  readonly variable?: NamedEnvVar | undefined
  /** The variable's new line under `env_vars`, which is saved together with its value. */
  readonly listing?: Pick<EntryReview, 'notes'> & { readonly edits: FileEdits }
}

/** Proposes the change and saves it if it is approved. @throws {CommandError | ProblemsError | VaultError} */
export async function changeFields(
  session: Session,
  request: FieldChanges,
  options: ChangeOptions,
): Promise<EntryChanged> {
  const { content, restored, mustBeComplete, variable, listing } = request
  const entry = await withStoredCopies(session, request.entry)
  const absent = (request.entry.copies ?? []).filter((path) => entry.copies?.includes(path) !== true)
  const undeclared = (entry.copies ?? []).filter((path) => request.entry.copies?.includes(path) !== true)
  const before: Values = content?.fields ?? new Map()
  const changes = restored === undefined ? storedChanges(session.hub, entry, before, request.changes) : request.changes
  const given = withChanges(before, changes)
  if (restored === undefined) requireUsable(session.hub, entry, content, given)

  const edits = listing?.edits ?? new FileEdits(session)
  const notes = [...(listing?.notes ?? [])]
  const old = entry.declared?.external === false ? entry.declared : undefined
  if (old !== undefined && hasCheckout(session)) await requireAllowedReferences(session, [old])
  const places =
    old === undefined
      ? new Map<string, string>()
      : changeSources({ open: session, edits, declared: old, type: typeOf(entry, given), notes }, changes)
  const declared = old && (edits.changesContent ? declarationIn(edits.result(), old) : old)
  const after =
    content === undefined && declared !== undefined
      ? await completeFields(session, edits.result(), declared, given)
      : given
  notes.push(
    // Any older version can be restored.
    ...checkValues(entry, before, after, {
      hub: session.hub,
      allowInvalid: restored !== undefined || options.allowInvalid,
      mustBeComplete,
    }),
    ...fernetKeyWarnings(entry, before, after),
    ...unansweredWarnings(entry, nameOf(session, entry), after),
    // `env_vars` already tells a clone about a secret's listed field.
    ...((variable !== undefined && entry.kind === 'secret') || !editsFiles(session)
      ? []
      : recordChanged(edits, entry.declared, before, after)),
  )
  const changed = [...new Set([...differences(before, after).keys(), ...places.keys()])]
  const how = withFieldNames(writeOf(request, after), content?.data)
  const dropsRevoked = await withStore(session, entry, async (kv, seen) => {
    if ('data' in how) await requireUnrevoked(kv, seen, how.data)
    if (content?.data === undefined) return isRevokedVersion(seen.marks, seen.version)
    return (await revokedFields(kv, seen, content.data, assembleData(entry.kind, after))).length > 0
  })

  // If `isOurs` is true, the new version is labelled as written by Plenum, and later commands may overwrite it.
  // `isOurs` must be false in two cases:
  // - The version includes a change made outside Plenum, which the next apply would silently undo.
  // - plenum.yaml does not define the entry's values, so the next import could restore the old value.
  const isOurs =
    content === undefined ||
    (declared !== undefined && (isInSync(entry.stored) || isAsDeclared(edits.result(), declared, after)))
  if (!isOurs && declared !== undefined)
    notes.push(
      `this entry was changed in Vault since the last apply, and ${plenum('plan')} will continue to report that as drift`,
    )
  const present = entry.stored?.customMetadata ?? {}
  const inFiles = content === undefined ? [] : [...places.keys()]
  // Only an apply hands an entry over to another project.
  const ownMarks = firstMarks(session, { ...entry, project: (content && present[PROJECT]) || entry.project })
  // An undeclared entry keeps its origin, so that `promote` does not take a UI's entry for another branch's.
  const marks = (version: number) =>
    declared === undefined
      ? { ...present, ...(entry.declared === undefined ? {} : ownMarks) }
      : withPendingSet(
          mergeMarks(copyLoginMark(present, declared.rotate, changed, version), ownMarks, version),
          inFiles,
          checkoutId(session.hub),
        )
  const outdated = how.kind === 'none' ? await outdatedCopies(session, entry, content?.data) : []
  const { save: saveValue, mark } = writeSteps(session, entry, how)
  let current = entry
  const save = async (): Promise<number> => {
    current = await withCurrentCopies(session, request.entry)
    return saveValue()
  }
  return propose(
    session,
    {
      action: listing ? 'add' : restored === undefined ? 'change' : 'restore',
      ...(variable && {
        envVar: variable.name,
        afterwards: restartNotes(
          session,
          entry.declared,
          [variable.field],
          before.has(variable.field) ? 'changed' : 'added',
        ),
      }),
      entry,
      edits,
      fields: changed.map((name) => ({
        name,
        change: after.has(name) ? (before.has(name) ? 'changed' : 'added') : 'removed',
        place: places.get(name) ?? null,
      })),
      notes: [
        ...notes,
        ...absent.map(
          (path) =>
            `the shared copy at ${visible(path)} does not exist in Vault: update your checkout, or run ${plenum('apply')} to create it`,
        ),
        ...undeclared.map(
          (path) =>
            `the shared copy at ${visible(path)} gets this value too, although your plenum.yaml does not declare it: to stop sharing the entry, run ${plenum('apply')} first`,
        ),
        ...outdated.map((path) => `the copy at ${visible(path)} is out of date and will be updated`),
        ...(await twinsNotChanged(session, entry, after, changed)),
        ...restartNotes(
          session,
          entry.declared,
          content === undefined || variable !== undefined || isEnvVarEntry(entry) ? [] : changed,
        ),
        ...(dropsRevoked ? [`a new value ends no revocation: ${plenum('revoke')} shows those to lift`] : []),
        ...staleVariableNotes(session, edits, entry, [...places.keys()]),
        ...overwrittenValueNotes(session, entry, before, [...places.keys()]),
        ...dependentFieldNotes(session, edits.result(), entry, changed),
        ...(listing !== undefined && places.size === 0
          ? []
          : forOtherEnvironments(
              session,
              edits,
              (other) =>
                `environment ${other} uses the same files, so ${plenum('apply', other)} will make this change there too`,
            )),
      ],
      undo: dropsRevoked ? null : undoOf(session, request, how),
      save: changed.length + outdated.length === 0 && !edits.changesDeclarations ? undefined : save,
      finish: (version) => [
        () => mark(isOurs && changed.length > 0 ? marks(version) : undefined),
        ...(outdated.length > 0 ? [() => finishCopies(session, current)] : copySteps(session, current, how)),
      ],
    },
    options,
  )
}

function undoOf(session: Session, { entry, content, listing }: FieldChanges, how: Write): string | null {
  const name = nameOf(listing?.edits.result() ?? session, entry)
  if (content !== undefined && how.kind !== 'none') return commandLine(`restore ${name} ${versionOf(entry)}`)
  return listing?.edits.changesDeclarations === true ? commandLine(`remove ${name}`) : null
}

export function badValue(message: string, hint: string): CommandError {
  return new CommandError('entry-value', message, { hint })
}

/**
 * Turns entered values into the changes to store: a key gets the encoding that the provider reads, and JSON text becomes
 * an object where the hook needs one. A value replaces all the keys below its field.
 * @throws {CommandError}
 */
export function storedChanges({ airflow }: Hub, entry: Entry, before: Values, entered: Changes): Changes {
  const changes = inStoredForm(entry, entered)
  if (entry.kind !== 'connection') return changes
  const type = typeOf(entry, withChanges(before, changes)) || (entry.declared?.shape?.type ?? '')
  const values = [...withChanges(new Map(), changes)].flatMap(([field, value]) => {
    const stored = inHookForm({ type, airflow }, field, value, before.get(field))
    // A reference in plenum.yaml can only supply text.
    const takesText = (entry.declared?.fields.get(field)?.kind ?? 'literal') !== 'literal'
    if (stored === value || (takesText && typeof stored.reveal() !== 'string')) return [[field, value] as const]
    return [...flattenData(entry.kind, assembleData(entry.kind, new Map([[field, stored]])))]
  })
  const below = [...before.keys()].filter((name) =>
    [...changes].some(([field, value]) => value && name.startsWith(`${field}.`)),
  )
  const replaced = [...changes.keys()].filter((field) => before.has(field) || changes.get(field) === undefined)
  return replacing([...replaced, ...below], new Map(values))
}

/**
 * Normalizes changes for storage: a port becomes a number, a connection type gets its canonical name, and an empty
 * connection field is removed.
 * @throws {CommandError}
 */
export function inStoredForm({ kind, declared }: Entry, changes: Changes): Changes {
  const stored = (field: string, value: Value): Value | undefined => {
    const text = textOf(value)
    if (kind !== 'connection' || field.startsWith('extra.'))
      return kind === 'variable' || declared?.fields.get(field)?.kind === 'env' ? text : value
    // In plenum.yaml, an empty string means that the field is unset.
    if (value.reveal() === '' && MAY_BE_EMPTY.has(field) && declared?.external !== false) return value
    if (value.reveal() === null || text.reveal() === '' || (field === 'extra' && text.reveal() === '{}'))
      return undefined
    if (field !== 'port') return field === 'conn_type' ? text.map(normalizeConnType) : text
    const port = parsePort(text.reveal())
    if (port === undefined) throw badValue('invalid port', `expected ${PORT_TEXT}`)
    return sensitive(port)
  }
  return new Map([...changes].map(([field, value]) => [field, value && stored(field, value)]))
}

/** @throws {CommandError} */
export function requireUsable(hub: Hub, entry: Entry, content: Content | undefined, after: Values): void {
  if (isEnvVarEntry(entry) && [...after.keys()].some((field) => field !== 'value'))
    throw badValue(`${titleOf(entry)} has no fields`, `run ${plenum('set NAME')}`)
  if (after.size === 0)
    throw badValue(
      `cannot remove the last field of ${titleOf(entry)}`,
      `run ${plenum('remove ID')} to remove the whole entry`,
    )
  const changed = [...differences(content?.fields ?? new Map(), after)].flatMap(([name, value]) =>
    value === undefined ? [] : [[name, value] as const],
  )
  if (entry.kind === 'connection' && after.has('conn_uri') && changed.some(([name]) => name !== 'conn_uri'))
    throw badValue(
      `${titleOf(entry)} is stored as a single URI, so Airflow would ignore any other field`,
      'set the uri field to replace the whole connection',
    )
  if (
    entry.kind === 'connection' &&
    content?.fields.has('conn_type') === true &&
    !['conn_type', 'conn_uri', URI_FIELD].some((name) => after.has(name))
  )
    throw badValue(
      'conn_type is required: Airflow uses it to find the hook',
      'set conn_type to generic if no other type fits',
    )
  // If the entry is already invalid, check only the changed fields, so that it can be fixed one field at a time.
  const wasLost = content !== undefined && lossOf(hub, entry, content) !== undefined
  const loss =
    wasLost && changed.length === 0
      ? undefined
      : lossOf(hub, entry, { data: undefined, fields: wasLost ? new Map(changed) : after })
  if (loss !== undefined)
    throw badValue(`Airflow would not be able to read ${titleOf(entry)}: ${loss}`, 'correct the value and try again')
}

function writeOf({ entry, content, restored }: FieldChanges, after: Values): Write {
  const changed = [...differences(content?.fields ?? new Map(), after).keys()]
  if (changed.length === 0) return { kind: 'none' }
  if (content !== undefined && content.data === undefined)
    return { kind: 'patch', data: patchOf(content.fields, after) }
  const isDecided = entry.declared?.external === false
  if (restored !== undefined && !isDecided) return { kind: 'put', data: restored }
  const data = assembleData(entry.kind, after)
  const [old, now] = [content?.data, data].map((one) => one?.reveal()['extra'])
  if (
    entry.kind !== 'connection' ||
    typeof old !== 'string' ||
    typeof now !== 'object' ||
    (isDecided && !entry.declared.fields.has(URI_FIELD))
  )
    return { kind: 'put', data }
  // Store `extra` as a string to preserve the exact formatting of its numbers.
  const extra = changed.some((name) => name.startsWith('extra')) ? JSON.stringify(now) : old
  return { kind: 'put', data: data.map((clear) => ({ ...clear, extra })) }
}

/**
 * Returns the fields that an apply would write for a new entry. When not running in a terminal, `prompt` fields without
 * a value are omitted. The user can fill them in later with `set`.
 */
async function completeFields(
  { client, mount, observer, signal }: Session,
  open: OpenHub,
  declared: DeclaredEntry,
  present: Values,
): Promise<Values> {
  const fields = new Map(resolveEntry(declared, open).fields)
  const answers = new Map<string, Sensitive<string>>()
  for (const [name, one] of declared.fields)
    if (one.kind !== 'prompt' || present.has(name)) continue
    else if (observer.person === undefined) fields.delete(name)
    else answers.set(name, await observer.person.askSecret(one.question))
  const given = { entry: declared, fields }
  const [resolved = given] = await withReadableSources(client, open.hub, declared.project, [given], signal)
  return flattenData(
    declared.kind,
    await entryData(
      resolved,
      { present, answers },
      { client, mount, places: entryFoldersOf(open.hub), random: randomBytes },
    ),
  )
}

function isAsDeclared(open: OpenHub, declared: DeclaredEntry, fields: Values): boolean {
  return [...fields.keys(), ...declared.fields.keys()].every((name) => agrees(open, declared, name, fields.get(name)))
}

/**
 * Returns notes that tell the user where else to update each changed environment variable. If `plenum apply` later runs
 * with the variable's old value, it skips the entry and fails.
 */
function staleVariableNotes(session: Session, edits: FileEdits, entry: Entry, fields: readonly string[]): string[] {
  const { declared } = entry
  return fields.flatMap((field) => {
    const one = declared?.fields.get(field) ?? declared?.fields.get(URI_FIELD)
    if (one?.kind !== 'env') return []
    return `also update ${one.name} in ${variablePlaces(session, entry, one.name, edits.paths)}. If ${plenum('apply')} runs with the variable's old value, it will skip this entry`
  })
}

/**
 * Returns notes about values that exist in a file but were never stored in Vault. Once the change overwrites those
 * values, `plenum restore` cannot recover them.
 */
function overwrittenValueNotes(
  session: Session,
  { declared }: Entry,
  before: Values,
  fields: readonly string[],
): string[] {
  return fields.flatMap((field) => {
    const was = declared && resolveOne(session, declared, field)?.get(field)
    if (was?.kind !== 'value' || before.get(field) === UNREAD || isSame(was.value, before.get(field))) return []
    return `${field} has different values in the file and in Vault (${session.environment}). Both values will be overwritten`
  })
}

/**
 * Returns notes about other fields that this change also affects. Fields can share a value through an environment
 * variable, `${NAME}` or a `vault` reference.
 */
function dependentFieldNotes(before: OpenHub, after: OpenHub, entry: Entry, changed: readonly string[]): string[] {
  const layers = [before, after].map(({ hub, env, files }) => readEnvLayers(hub.envFiles, env, files))
  const differs = (name: string): boolean => {
    const [a, b] = layers
      .map((one) => one.get(name))
      .map((found) => (found?.kind === 'value' ? found.value : undefined))
    return !isSame(a, b)
  }
  const byVariable = after.hub.entries.flatMap((other) =>
    [...other.fields].flatMap(([field, one]) =>
      one.kind === 'env' && differs(one.name) ? { entry: other, field } : [],
    ),
  )
  return [...byVariable, ...copiersOf(after.hub, entry).filter(({ from }) => changed.includes(from))]
    .filter((one) => one.entry.path !== entry.path || ![URI_FIELD, ...changed].includes(one.field))
    .map(
      (one) =>
        `${one.field} of ${titleOf(one.entry)} also uses this value and will be updated by the next ${plenum('apply')}`,
    )
}
