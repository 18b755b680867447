/** Sets an environment variable or one field of an entry from user input, or removes it. */
import { CONNECTION_FIELDS, formOf, isJsonObject, isSecretField, parseJsonText } from '../../airflow/index.ts'
import { usageError } from '../../base/findings/failure.ts'
import { resolveName } from '../../core/entries/env-vars.ts'
import { ENV_PREFIX, isEnvVarLike, splitEnvVarName } from '../../hub/env-var-name.ts'
import { assembleData, flattenData, joinFieldPath, splitFieldPath, URI_FIELD } from '../../hub/index.ts'
import { readUriText } from '../../hub/connection-text.ts'
import { parseExactJson, type Sensitive, visible } from '../../base/sensitive/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { badValue, changeFields } from '../../core/entries/change-fields.ts'
import { type Changes, readContent, replacing, UNREAD, type Value, type Values } from '../../core/entries/content.ts'
import { type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import { entryMissingError, inSession, unknownEntryError } from '../../core/entries/find.ts'
import { requireOneOwner } from '../../core/entries/one-owner.ts'
import { type ChangeOptions, type EntryChanged, requireChangeable } from '../../core/entries/review.ts'
import { typeOf } from '../../core/entries/secrecy.ts'
import { entriesWithId } from '../../hub/pages.ts'
import { addEnvVarIn, requireOwnValue } from './env-var.ts'
import { fieldOfLabel, noField } from './show.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { isEnvVarEntry, storedEnvName } from '../../hub/env-var-entry.ts'
import { removeNamed } from './remove.ts'

export interface FieldValue {
  /** The project of an environment variable. */
  readonly project?: string | undefined
  /**
   * The field to set: `password`, `extra.sslmode`, or a form label such as `Database`. `extra` replaces the whole extra
   * object, and `uri` replaces all the fields that a URI covers. Optional for a variable.
   */
  readonly field?: string | undefined
  /**
   * The new value, or null to remove the field. If this is a function, it is called after the entry and field are
   * resolved.
   */
  readonly value: Sensitive<string> | null | ((question: string, isSecret: boolean) => Promise<Sensitive<string>>)
  /**
   * Whether to parse the new value as JSON when setting a key of `extra`. Defaults to true if the key currently holds a
   * non-string value, such as a number.
   */
  readonly isJson?: boolean | undefined
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function setField(hub: OpenHub, name: string, options: ChangeOptions & FieldValue): Promise<EntryChanged> {
  const { value, isJson = false, project } = options
  const isEntry = entriesWithId(hub.hub, name).length > 0
  // As with `add`, the first value creates the store. A pipeline that has no store has more likely forgotten `-e`.
  const purpose = !isEntry && isEnvVarLike(name) && !hub.env.get('CI') ? 'add' : 'change'
  return inSession(hub, options, purpose, async (session) => {
    const given = project === undefined ? name : `${ENV_PREFIX}${project}/${splitEnvVarName(name).name}`
    const named = await resolveName(session, given)
    const isEnvVar =
      named === undefined ? isEnvVarLike(name) : named.variable !== undefined || isEnvVarEntry(named.entry)
    if ((isEnvVar && options.field !== undefined) || (named === undefined && name.includes('=')))
      throw usageError(
        'a value cannot be passed as an argument, where the shell history and other users would see it',
        `run ${plenum('set NAME')} and type the value, or pipe it to ${plenum('set NAME --yes')}`,
      )
    if (named === undefined && isEnvVar && value !== null) return addEnvVarIn(session, { name: given, value }, options)
    if (named === undefined) throw await unknownEntryError(session, given)
    const { entry, variable } = named
    if (isEnvVar && value === null) return removeNamed(session, named, options)
    // Vault has the variable from another checkout, or from before it was removed.
    if (isEnvVar && variable === undefined && value !== null)
      return addEnvVarIn(session, { name: `${entry.project}/${storedEnvName(entry)}`, value }, options)
    if (variable !== undefined) requireOwnValue(session, variable)
    if (variable !== undefined && value !== null && !isLive(entry.stored) && variable.entry.external)
      return addEnvVarIn(session, { name: given, value }, options)
    await requireChangeable(session, entry)
    await requireOneOwner(session, entry)
    const content = await readContent(session, entry)
    const canBegin = entry.stored === undefined && (entry.kind !== 'connection' || entry.declared?.external === false)
    if (content === undefined && !canBegin) throw entryMissingError(session, entry)
    const fields: Values = content?.fields ?? new Map()
    const known = [...fields.keys(), ...(entry.declared?.fields.keys() ?? [])]
    const type = typeOf(entry, fields)
    const field = variable?.field ?? resolveFieldPath(entry, type, options.field, known)
    const replaced = known.filter((one) => `${one}.`.startsWith(`${field}.`))
    if (value === null) {
      if (replaced.length === 0) throw noField(entry, field, known)
      return changeFields(session, { entry, content, changes: replacing(replaced, new Map()) }, options)
    }
    requireNoValueAbove(fields, field)
    const isSecret =
      entry.declared?.fields.get(field)?.kind !== 'literal' &&
      (entry.kind !== 'connection' || field.includes('.') || isSecretField(type, [field]))
    const question = variable === undefined ? `${visible(field)} of ${titleOf(entry)}` : `value of ${variable.name}`
    const text = typeof value === 'function' ? await value(question, isSecret) : value
    const changes = changesOfField(entry, fields, field, { text, isJson: isJson || undefined })
    return changeFields(session, { entry, content, changes, variable }, options)
  })
}

/** Returns the changes that give one field the entered text. @throws {CommandError} */
export function changesOfField(
  entry: Entry,
  fields: Values,
  field: string,
  { text, isJson }: Pick<FieldValue, 'isJson'> & { readonly text: Sensitive<string> },
): Changes {
  const known = [...fields.keys(), ...(entry.declared?.fields.keys() ?? [])]
  requireNoValueAbove(fields, field)
  if (entry.kind === 'connection' && field === URI_FIELD)
    return replacing(
      known.filter((one) => one !== 'description'),
      fieldsOfUri(entry.id, text),
    )
  if (entry.kind !== 'connection' || splitFieldPath(field)[0] !== 'extra') return new Map([[field, text]])
  const parses = field === 'extra' || (isJson ?? takesJson(entry, typeOf(entry, fields), field, fields))
  return replacing(
    known.filter((one) => field.startsWith(`${one}.`) || `${one}.`.startsWith(`${field}.`)),
    extraFields(field, parses ? asJson(field, text) : text),
  )
}

function requireNoValueAbove(fields: Values, field: string): void {
  const [above] =
    [...fields].find(([name, value]) => field.startsWith(`${name}.`) && !isJsonObject(value.reveal())) ?? []
  if (above !== undefined)
    throw badValue(
      `cannot set a nested key: ${visible(above)} is stored as a single value, which would be overwritten`,
      'set the whole field instead',
    )
}

/** @throws {CommandError} */
function fieldsOfUri(id: string, uri: Sensitive<string>): Values {
  const reading = readUriText(id, uri)
  if ('problem' in reading) throw badValue(reading.problem, reading.hint)
  return reading.fields
}

/**
 * Resolves the user's input to a field path. A key may contain dots, as in `extra.bootstrap.servers`. The dots need no
 * escaping if the entry or its connection type already has that key.
 */
function resolveFieldPath(entry: Entry, type: string, given: string | undefined, known: readonly string[]): string {
  const field = given ?? (entry.kind === 'variable' ? 'value' : '')
  const standard = {
    connection: [
      ...CONNECTION_FIELDS,
      URI_FIELD,
      ...formOf(type).extra.map(({ name }) => joinFieldPath(['extra', name])),
    ],
    variable: ['value'],
    secret: [],
  }
  const all = [...known, ...standard[entry.kind]]
  const found = all.includes(field) ? field : all.find((one) => splitFieldPath(one).join('.') === field)
  const meant = found ?? fieldOfLabel(entry, type, field, known)
  if (meant !== undefined) return meant
  const isName = !field.includes('=') && !splitFieldPath(field).includes('')
  if (isName && entry.kind === 'secret') return joinFieldPath([field])
  if (isName && entry.kind === 'connection' && field.startsWith('extra.')) return joinFieldPath(splitFieldPath(field))
  throw noField(entry, field, all)
}

function takesJson({ declared }: Entry, type: string, field: string, fields: Values): boolean {
  if ([...fields.keys()].some((one) => one.startsWith(`${field}.`))) return true
  const source = declared?.fields.get(field)
  if (source !== undefined) return source.kind === 'literal' && typeof source.value !== 'string'
  const old = fields.get(field) ?? UNREAD
  if (old !== UNREAD) return typeof (old.reveal() ?? '') !== 'string'
  return formOf(type).extra.some(
    ({ name, kind }) => ['number', 'boolean'].includes(kind) && joinFieldPath(['extra', name]) === field,
  )
}

function asJson(field: string, text: Sensitive<string>): Value {
  const parsed = parseJsonText(text.reveal())
  if (field === 'extra' && !isJsonObject(parsed?.value))
    throw badValue(
      'extra must be a JSON object',
      'use a format such as {"sslmode": "require"}, or set a single key such as extra.sslmode',
    )
  if (parsed === undefined)
    throw badValue(
      `the value for ${visible(field)} must be valid JSON`,
      'use a value such as 30, true, ["a"] or a string in double quotes',
    )
  return text.map(parseExactJson)
}

function extraFields(field: string, value: Value): Values {
  return flattenData('connection', assembleData('connection', new Map([[field, value]])))
}
