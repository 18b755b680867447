/** Sets or removes one field of an entry, from a text that somebody enters. */
import { CONNECTION_FIELDS, formOf, isJsonObject, isSecretField, parseJsonText } from '../../airflow/index.ts'
import { assembleData, flattenData, joinFieldPath, splitFieldPath, URI_FIELD } from '../../hub/index.ts'
import { readUriText } from '../../hub/connection-text.ts'
import { parseExactJson, type Sensitive, visible } from '../../base/sensitive/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { badValue, changeFields } from '../../core/entries/change-fields.ts'
import { type Changes, readContent, replacing, UNREAD, type Value, type Values } from '../../core/entries/content.ts'
import { type Entry, titleOf } from '../../core/entries/entry.ts'
import { findEntry, inSession, missing } from '../../core/entries/find.ts'
import { requireOneOwner } from '../../core/entries/one-owner.ts'
import { type ChangeOptions, type EntryChanged, requireChangeable } from '../../core/entries/review.ts'
import { typeOf } from '../../core/entries/secrecy.ts'
import { fieldOfLabel, noField } from './show.ts'

export interface FieldValue {
  /** `password`, `extra.sslmode`, or a form's label such as `Database`; `extra` and `uri` replace all that they hold. A variable needs none. */
  readonly field?: string | undefined
  /** Null removes the field. A function is called once entry and field are found. */
  readonly value: Sensitive<string> | null | ((question: string, isSecret: boolean) => Promise<Sensitive<string>>)
  /** Whether the text for a key of `extra` is JSON. Default: only where that key holds something else than text. */
  readonly isJson?: boolean | undefined
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function setField(hub: OpenHub, name: string, options: ChangeOptions & FieldValue): Promise<EntryChanged> {
  return inSession(hub, options, 'change', async (session) => {
    const { value, isJson = false } = options
    const entry = await findEntry(session, name)
    await requireChangeable(session, entry)
    await requireOneOwner(session, entry)
    const content = await readContent(session, entry)
    const canBegin = entry.stored === undefined && (entry.kind !== 'connection' || entry.declared?.external === false)
    if (content === undefined && !canBegin) throw missing(session, entry)
    const fields: Values = content?.fields ?? new Map()
    const known = [...fields.keys(), ...(entry.declared?.fields.keys() ?? [])]
    const type = typeOf(entry, fields)
    const field = fieldMeant(entry, type, options.field, known)
    const replaced = known.filter((one) => `${one}.`.startsWith(`${field}.`))
    if (value === null) {
      if (replaced.length === 0) throw noField(entry, field, known)
      return changeFields(session, { entry, content, changes: replacing(replaced, new Map()) }, options)
    }
    const above = known.filter((one) => field.startsWith(`${one}.`))
    const blocking = above.find((one) => fields.has(one) && !isJsonObject(fields.get(one)?.reveal()))
    if (blocking !== undefined)
      throw badValue(
        `${visible(blocking)} is stored as one value, which this would replace`,
        'set that field as a whole',
      )
    const isSecret =
      entry.declared?.fields.get(field)?.kind !== 'literal' &&
      (entry.kind !== 'connection' || field.includes('.') || isSecretField(type, [field]))
    const text = typeof value === 'function' ? await value(`${visible(field)} of ${titleOf(entry)}`, isSecret) : value
    let changes: Changes = new Map([[field, text]])
    if (entry.kind === 'connection' && field === URI_FIELD)
      changes = replacing(
        known.filter((one) => one !== 'description'),
        fieldsOfUri(entry.id, text),
      )
    else if (entry.kind === 'connection' && splitFieldPath(field)[0] === 'extra')
      changes = replacing(
        [...above, ...replaced],
        extraFields(field, isJson || takesJson(entry, type, field, fields) ? asJson(field, text) : text),
      )
    return changeFields(session, { entry, content, changes }, options)
  })
}

/** @throws {CommandError} */
function fieldsOfUri(id: string, uri: Sensitive<string>): Values {
  const reading = readUriText(id, uri)
  if ('problem' in reading) throw badValue(reading.problem, reading.hint)
  return reading.fields
}

/** A key with dots, such as `extra.bootstrap.servers`, needs no escapes where the entry or its type has it. */
function fieldMeant(entry: Entry, type: string, given: string | undefined, known: readonly string[]): string {
  const field = given ?? (entry.kind === 'variable' ? 'value' : '')
  const usual = {
    connection: [
      ...CONNECTION_FIELDS,
      URI_FIELD,
      ...formOf(type).extra.map(({ name }) => joinFieldPath(['extra', name])),
    ],
    variable: ['value'],
    secret: [],
  }
  const all = [...known, ...usual[entry.kind]]
  const found = all.includes(field) ? field : all.find((one) => splitFieldPath(one).join('.') === field)
  const meant = found ?? fieldOfLabel(entry, type, field, known)
  if (meant !== undefined) return meant
  const isName = !field.includes('=') && !splitFieldPath(field).includes('')
  if (isName && entry.kind === 'secret') return joinFieldPath([field])
  if (isName && entry.kind === 'connection' && field.startsWith('extra.')) return joinFieldPath(splitFieldPath(field))
  throw noField(entry, field, all)
}

function takesJson({ declared }: Entry, type: string, field: string, fields: Values): boolean {
  if (field === 'extra' || [...fields.keys()].some((one) => one.startsWith(`${field}.`))) return true
  const source = declared?.fields.get(field)
  if (source !== undefined) return source.kind === 'literal' && typeof source.value !== 'string'
  const old = fields.get(field) ?? UNREAD
  if (old !== UNREAD) return typeof (old.reveal() ?? '') !== 'string'
  return formOf(type).extra.some(({ name, kind }) => kind !== 'text' && joinFieldPath(['extra', name]) === field)
}

function asJson(field: string, text: Sensitive<string>): Value {
  const parsed = parseJsonText(text.reveal())
  if (field === 'extra' && !isJsonObject(parsed?.value))
    throw badValue(
      'extra has to be a JSON object',
      'for example {"sslmode": "require"}; or set one key, as extra.sslmode',
    )
  if (parsed === undefined)
    throw badValue(
      `${visible(field)} takes JSON, and this is none`,
      'for example 30, true, ["a"], or a text in double quotes',
    )
  return text.map(parseExactJson)
}

function extraFields(field: string, value: Value): Values {
  return flattenData('connection', assembleData('connection', new Map([[field, value]])))
}
