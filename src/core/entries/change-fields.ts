/** Changes some fields of one entry, where they are decided and in Vault. `set`, `edit` and `restore` all end here. */
import { randomBytes } from 'node:crypto'
import { normalizeConnType } from '../../airflow/index.ts'
import { entryData, placesOf, withReadableSources } from '../apply/index.ts'
import {
  assembleData,
  carryLoginMark,
  type DeclaredEntry,
  flattenData,
  mergeMarks,
  parsePort,
  PORT_TEXT,
  readEnvLayers,
  resolveEntry,
  textOf,
  URI_FIELD,
} from '../../hub/index.ts'
import { exactJsonText, type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import type { SecretData } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { checkoutId, RevokedValues, withPendingSet } from '../replaced/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import {
  type Changes,
  type Content,
  differences,
  isSame,
  lossOf,
  patchOf,
  UNREAD,
  type Value,
  type Values,
  withChanges,
} from './content.ts'
import { copiersOf, type Entry, isInSync, titleOf, versionOf } from './entry.ts'
import { FileEdits } from './file-edits.ts'
import { nameOf, type Session } from './find.ts'
import { type ChangeOptions, type EntryChanged, forOtherEnvironments, propose } from './review.ts'
import { typeOf } from './secrecy.ts'
import { requireAllowedReferences } from '../reconcile/new-references.ts'
import { agrees, changeSources, declarationIn, resolveOne } from './sources.ts'
import { twinsNotChanged } from './twins.ts'
import { checkValues, fernetKeyWarnings, unansweredWarnings, valueWarnings } from './value-checks.ts'
import { variablePlaces } from './variable-places.ts'
import {
  copySteps,
  finishCopies,
  firstMarks,
  outdatedCopies,
  withFieldNames,
  withStoredCopies,
  type Write,
  writeSteps,
} from './write.ts'

interface FieldChanges {
  readonly entry: Entry
  readonly content: Content | undefined
  readonly changes: Changes
  /** The older version that the changes come from. Unless plenum.yaml decides, it is written as it was. */
  readonly restored?: SecretData
}

/** @throws {CommandError | ProblemsError | VaultError} */
export async function changeFields(
  session: Session,
  asked: FieldChanges,
  options: ChangeOptions,
): Promise<EntryChanged> {
  const { content, restored } = asked
  const entry = await withStoredCopies(session, asked.entry)
  const absent = (asked.entry.copies ?? []).filter((path) => entry.copies?.includes(path) !== true)
  const before: Values = content?.fields ?? new Map()
  const changes = restored === undefined ? inStoredForm(entry, asked.changes) : asked.changes
  const given = withChanges(before, changes)
  if (restored === undefined) requireUsable(session, entry, content, given)

  const edits = new FileEdits(session)
  const notes: string[] = []
  const old = entry.declared?.external === false ? entry.declared : undefined
  if (old !== undefined) await requireAllowedReferences(session, [old])
  const places =
    old === undefined
      ? new Map<string, string>()
      : changeSources({ open: session, edits, declared: old, type: typeOf(entry, given), notes }, changes)
  const declared = old && declarationIn(edits.result(), old)
  const after =
    content === undefined && declared !== undefined ? await completed(session, edits.result(), declared, given) : given
  notes.push(
    ...(restored === undefined ? checkValues : valueWarnings)(entry, before, after),
    ...fernetKeyWarnings(entry, before, after),
    ...unansweredWarnings(entry, nameOf(session, entry), after),
  )
  const changed = [...new Set([...differences(before, after).keys(), ...places.keys()])]
  const how = withFieldNames(writeOf(asked, after), content?.data)

  // A mark on top of somebody else's change would let the next apply overwrite that without a word. On an entry that
  // plenum.yaml does not decide, it would let the next import or sync bring the old value back.
  const isOurs =
    content === undefined ||
    (declared !== undefined && (isInSync(entry.stored) || isAsDeclared(edits.result(), declared, after)))
  if (!isOurs && declared !== undefined)
    notes.push('it was changed in Vault since the last apply, which `plenum plan` goes on showing')
  const present = entry.stored?.customMetadata ?? {}
  const inFiles = content === undefined ? [] : [...places.keys()]
  const marks = (version: number) =>
    declared === undefined
      ? { ...present, ...firstMarks(session, entry) }
      : withPendingSet(
          mergeMarks(carryLoginMark(present, declared.rotate, changed, version), firstMarks(session, entry), version),
          inFiles,
          checkoutId(session.hub),
        )
  const outdated = how.kind === 'none' ? await outdatedCopies(session, entry, content?.data) : []
  const { save, mark } = writeSteps(session, entry, how)
  return propose(
    session,
    {
      action: restored === undefined ? 'change' : 'restore',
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
          (path) => `Vault has no copy at ${visible(path)}: update your checkout, or run \`plenum apply\` to share it`,
        ),
        ...outdated.map((path) => `the copy at ${visible(path)} is out of date, and gets this value`),
        ...(await revokedAgain(session, entry, after, changed)),
        ...(await twinsNotChanged(session, entry, after, changed)),
        ...otherPlaces(session, edits, entry, [...places.keys()]),
        ...overwritten(session, entry, before, [...places.keys()]),
        ...followers(session, edits.result(), entry, changed),
        ...forOtherEnvironments(
          session,
          edits,
          (other) => `${other} reads the same files, so \`plenum apply -e ${other}\` changes it there too`,
        ),
      ],
      undo:
        content === undefined || how.kind === 'none'
          ? null
          : `plenum restore ${nameOf(session, entry)} ${versionOf(entry)}`,
      save: changed.length + outdated.length === 0 ? undefined : save,
      finish: (version) => [
        () => mark(isOurs && changed.length > 0 ? marks(version) : undefined),
        ...(outdated.length > 0 ? [() => finishCopies(session, entry)] : copySteps(session, entry, how)),
      ],
    },
    options,
  )
}

export function badValue(message: string, hint: string): CommandError {
  return new CommandError('entry-value', message, { hint })
}

/** A port is a number, a type has its usual name, and an empty field of a connection is none. @throws {CommandError} */
export function inStoredForm({ kind, declared }: Entry, changes: Changes): Changes {
  const stored = (field: string, value: Value): Value | undefined => {
    const text = textOf(value)
    if (kind !== 'connection' || field.startsWith('extra.'))
      return kind === 'variable' || declared?.fields.get(field)?.kind === 'env' ? text : value
    if (value.reveal() === null || text.reveal() === '' || (field === 'extra' && text.reveal() === '{}'))
      return undefined
    if (field !== 'port') return field === 'conn_type' ? text.map(normalizeConnType) : text
    const port = parsePort(text.reveal())
    if (port === undefined) throw badValue('this is no port', `a port is ${PORT_TEXT}`)
    return sensitive(port)
  }
  return new Map([...changes].map(([field, value]) => [field, value && stored(field, value)]))
}

function requireUsable({ hub }: Session, entry: Entry, content: Content | undefined, after: Values): void {
  if (after.size === 0)
    throw badValue(`${titleOf(entry)} would have no field left`, '`plenum remove ID` removes a whole entry')
  const changed = [...differences(content?.fields ?? new Map(), after)].flatMap(([name, value]) =>
    value === undefined ? [] : [[name, value] as const],
  )
  if (entry.kind === 'connection' && after.has('conn_uri') && changed.some(([name]) => name !== 'conn_uri'))
    throw badValue(
      `${titleOf(entry)} is stored as one URI, beside which Airflow reads no field`,
      'set its field uri to replace the whole',
    )
  if (
    entry.kind === 'connection' &&
    content?.fields.has('conn_type') === true &&
    !['conn_type', 'conn_uri', URI_FIELD].some((name) => after.has(name))
  )
    throw badValue('without a conn_type Airflow finds no hook', 'take generic when no type fits')
  // What is broken already may be mended one field at a time.
  const wasLost = content !== undefined && lossOf(hub, entry, content) !== undefined
  const loss =
    wasLost && changed.length === 0
      ? undefined
      : lossOf(hub, entry, { data: undefined, fields: wasLost ? new Map(changed) : after })
  if (loss !== undefined)
    throw badValue(`Airflow would not get ${titleOf(entry)}: ${loss}`, 'correct that, and try again')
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
  // An extra is stored as text so that its numbers keep their form.
  const extra = changed.some((name) => name.startsWith('extra')) ? exactJsonText(now) : old
  return { kind: 'put', data: data.map((clear) => ({ ...clear, extra })) }
}

/** The fields that an apply would give a new entry. Without a terminal, other `prompt` fields are left to a later `set`. */
async function completed(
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
    await entryData(resolved, { present, answers }, { client, mount, places: placesOf(open.hub), random: randomBytes }),
  )
}

function isAsDeclared(open: OpenHub, declared: DeclaredEntry, fields: Values): boolean {
  return [...fields.keys(), ...declared.fields.keys()].every((name) => agrees(open, declared, name, fields.get(name)))
}

async function revokedAgain(
  session: Session,
  entry: Entry,
  after: Values,
  changed: readonly string[],
): Promise<string[]> {
  const revoked = new RevokedValues(session)
  const notes = []
  for (const field of changed)
    if (after.get(field) !== UNREAD && (await revoked.has(entry, after, field)))
      notes.push(`DANGER: this value of ${visible(field)} was revoked`)
  return notes
}

/** An apply that takes the old value from one of these places skips the entry, and fails. */
function otherPlaces(session: Session, edits: FileEdits, entry: Entry, fields: readonly string[]): string[] {
  const { declared } = entry
  return fields.flatMap((field) => {
    const one = declared?.fields.get(field) ?? declared?.fields.get(URI_FIELD)
    if (one?.kind !== 'env') return []
    return `also update ${one.name} in ${variablePlaces(session, entry, one.name, edits.paths)}; an apply with the old value skips this entry`
  })
}

/** Names the values in files that the way back does not bring back, because Vault never had them. */
function overwritten(session: Session, { declared }: Entry, before: Values, fields: readonly string[]): string[] {
  return fields.flatMap((field) => {
    const was = declared && resolveOne(session, declared, field)?.get(field)
    if (was?.kind !== 'value' || before.get(field) === UNREAD || isSame(was.value, before.get(field))) return []
    return `the file has another ${field} than the Vault of ${session.environment}, and that one is overwritten too`
  })
}

/** Names the other fields that take the same values: through a variable, `${NAME}` or a `vault` reference. */
function followers(before: OpenHub, after: OpenHub, entry: Entry, changed: readonly string[]): string[] {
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
      (one) => `${one.field} of ${titleOf(one.entry)} takes this value too, and gets it with the next \`plenum apply\``,
    )
}
