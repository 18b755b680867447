/** Shows one entry's fields with secrets masked, or reveals a single value on request. */
import { isPrivateStore } from '../../core/reconcile/private-store.ts'
import { CONNECTION_FIELDS, fieldLabelled, nearestWord } from '../../airflow/index.ts'
import { findNamed, noValueError, type ResolvedName } from '../../core/entries/env-vars.ts'
import { joinFieldPath, splitFieldPath, textOf } from '../../hub/index.ts'
import { type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type Content, lossOf, mayHaveField, readContent, UNREAD, type Values } from '../../core/entries/content.ts'
import { type Entry, isInSync, titleOf } from '../../core/entries/entry.ts'
import { entryMissingError, type EntryOptions, inSession, type Session } from '../../core/entries/find.ts'
import { mayShow, typeOf } from '../../core/entries/secrecy.ts'
import { type EntrySummary, sourceOf, summaryOf } from '../../core/entries/summary.ts'
import { readWriters, traceOfNewest } from '../../core/entries/writers.ts'
import { denied } from '../../core/entries/refusals.ts'
import { textAtKeys } from '../../vault/listed-variables.ts'
import { plenum } from '../../base/findings/command-line.ts'
import type { SecretData } from '../../vault/index.ts'

export interface ShownEntry extends EntrySummary {
  /** The entry's fields, or only that of the environment variable that was named. `value` is null if it is masked. */
  readonly fields: readonly { readonly name: string; readonly value: string | null; readonly source: string }[]
}

/** @throws {CommandError | VaultError} */
export function showEntry(hub: OpenHub, name: string, options: EntryOptions): Promise<ShownEntry> {
  return inSession(hub, options, 'look', async (session) => {
    const { entry, variable, content } = await readNamed(session, name)
    const type = typeOf(entry, content.fields)
    const fields = [...inFormOrder(content.fields)].map(([field, stored]) => {
      const written = entry.declared?.fields.get(field)
      const value =
        stored === UNREAD && written?.kind === 'literal' && isInSync(entry.stored) ? sensitive(written.value) : stored
      return {
        name: field,
        value: mayShow(entry, type, field, value) ? textOf(value).reveal() : null,
        source: sourceOf(hub.hub, entry, field),
      }
    })
    for (const { name: field, source } of fields.filter((one) => differsFromFile(entry, content.fields, one.name)))
      warn(
        session.observer,
        visible(`${field} in Vault differs from ${source}`),
        `run ${plenum('plan')} to see what an apply would change`,
      )
    const writerOf = await readWriters(session, [traceOfNewest(entry.stored)])
    const isPrivate = !entry.declared && (await isPrivateStore(session))
    const summary = summaryOf(hub.hub, entry, lossOf(hub.hub, entry, content), isPrivate, writerOf)
    if (variable === undefined) return { ...summary, fields }
    const envVars = summary.envVars?.filter((one) => one.name === variable.name) ?? []
    return { ...summary, envVar: variable.name, envVars, fields: fields.filter((one) => one.name === variable.field) }
  })
}

async function readNamed(session: Session, name: string): Promise<ResolvedName & { readonly content: Content }> {
  const { entry, variable } = await findNamed(session, name, 'or-copy')
  const content = await readContent(session, entry)
  const isDeleted = content === undefined && entry.stored !== undefined
  if (variable !== undefined && !isDeleted && !mayHaveField(content?.fields ?? new Map(), variable.field))
    throw noValueError(session, variable)
  if (content === undefined) throw entryMissingError(session, entry)
  return { entry, variable, content }
}

/** Compares only a single value that the token can read, and that the declaration spells out. */
function differsFromFile({ declared }: Entry, values: Values, field: string): boolean {
  const [written, stored = UNREAD] = [declared?.fields.get(field), values.get(field)]
  if (stored === UNREAD || written?.kind !== 'literal' || typeof written.value === 'object') return false
  return textOf(stored).reveal() !== String(written.value)
}

/**
 * Returns the value of one field. A value that is not a string is returned as JSON. An environment variable's field is `value`.
 * @throws {CommandError | VaultError}
 */
export function revealField(
  hub: OpenHub,
  name: string,
  field: string,
  options: EntryOptions,
): Promise<Sensitive<string>> {
  // Open the session in `change` mode, so that the read goes through the server and appears in the audit log. A
  // read-only session may bypass the embedded server and read a copy of its data.
  return inSession(hub, options, 'change', async (session) => {
    const { entry, variable, content } = await readNamed(session, name)
    if (content.data === undefined) throw await denied(session, entry, 'read')
    if (variable !== undefined) {
      if (!['value', variable.name, variable.field].includes(field)) throw noField(entry, field, ['value'])
      const text = textAtKeys(content.data, splitFieldPath(variable.field))
      if (text === undefined) throw noValueError(session, variable)
      return text
    }
    const stored = new Map(Object.entries(content.data.reveal()))
    const known = [...content.fields.keys()]
    const isExact = known.includes(field) || stored.has(field)
    const meant = isExact ? field : (fieldOfLabel(entry, typeOf(entry, content.fields), field, known) ?? field)
    const whole = stored.get(meant)
    const value = content.fields.get(meant) ?? (whole === undefined ? undefined : sensitive(whole))
    // `value` is what `--reveal` means without a field.
    if (value === undefined) throw noField(entry, field === 'value' ? '' : field, known)
    return textOf(value)
  })
}

/** Returns the entry as Vault stores it. @throws {CommandError | VaultError} */
export function revealData(hub: OpenHub, name: string, options: EntryOptions): Promise<SecretData> {
  return inSession(hub, options, 'change', async (session) => {
    const { entry, content } = await readNamed(session, name)
    if (content.data === undefined) throw await denied(session, entry, 'read')
    return content.data
  })
}

/** Sorts the fields in the order of Airflow's connection form. */
export function inFormOrder(fields: Values): Values {
  const rank = (name: string): number => CONNECTION_FIELDS.findIndex((one) => one === splitFieldPath(name)[0])
  return new Map([...fields].sort(([a], [b]) => rank(a) - rank(b)))
}

/**
 * Returns the field that has this label in the connection form. A custom key such as `extra.region` has the label
 * `region`.
 */
export function fieldOfLabel(
  { kind }: Entry,
  type: string,
  label: string,
  known: readonly string[],
): string | undefined {
  if (kind !== 'connection') return known.find((one) => splitFieldPath(one).join('.') === label)
  const keys = fieldLabelled(type, label)
  const labelled = keys && joinFieldPath(keys)
  const inExtra = known.find((one) => splitFieldPath(one).join('.') === `extra.${label}`)
  // A label is ambiguous if it matches both a standard field and a key of `extra`. The user must then give the field's
  // name instead.
  if (labelled === undefined || inExtra === undefined || labelled === inExtra) return labelled ?? inExtra
  return undefined
}

/**
 * Creates the error for an unknown field. The message omits the field name that the user typed, because the user may
 * have typed a secret there by mistake.
 */
export function noField(entry: Entry, field: string, known: readonly string[]): CommandError {
  const nearest = nearestWord(field, known) ?? known.find((one) => one === `extra.${field}`)
  return new CommandError(
    'entry-field',
    field === '' ? `specify a field of ${titleOf(entry)}` : `${titleOf(entry)} has no such field`,
    {
      hint: visible(
        nearest === undefined ? `valid fields: ${[...new Set(known)].join(', ')}` : `did you mean ${nearest}?`,
      ),
      status: 2,
    },
  )
}
