/**
 * Flattens an entry's data into fields such as `extra.sslmode`, and compares the fields. Each key of a nested object
 * becomes a field, because a PATCH merges objects key by key. Any other value, such as an array, is a single field.
 * Messages never contain a value. Pure.
 */
import { isJsonObject, type JsonObject, normalizeConnType, parseJsonText } from '../../src/airflow/connection.ts'
import { providerOf, readStoredConnection, readStoredVariable } from '../../src/airflow/index.ts'
import { assembleData } from '../../src/hub/entry-data.ts'
import { joinFieldPath } from '../../src/hub/field-path.ts'
import { parsePort, PORT_TEXT } from '../../src/hub/port.ts'
import {
  exactNumberText,
  type Json,
  parseExactJson,
  sensitive,
  withPlainNumbers,
} from '../../src/base/sensitive/index.ts'
import type { Entry, Kind } from './entry.ts'

/** Field values by dotted name. In a patch, `null` removes the field. */
export type Fields = ReadonlyMap<string, Json>

/** The user's input for a field. `null` removes the field. */
export type Edit = { readonly text: string; readonly isJson: boolean } | null
export type Edits = ReadonlyMap<string, Edit>

export type Changes = ReadonlyMap<string, 'added' | 'changed' | 'removed'>

export function fieldsOf(data: JsonObject, above: readonly string[] = []): Fields {
  return new Map(
    Object.entries(data).flatMap(([key, value]) =>
      isJsonObject(value) && exactNumberText(value) === undefined && Object.keys(value).length > 0
        ? [...fieldsOf(value, [...above, key])]
        : [[joinFieldPath([...above, key]), value] as const],
    ),
  )
}

/**
 * Builds nested data from flat fields. Passes the kind `secret` for all entries, so that `assembleData` preserves every
 * value, including `null`.
 */
export function dataOf(fields: Iterable<readonly [string, Json]>): JsonObject {
  return assembleData('secret', new Map(Array.from(fields, ([name, value]) => [name, sensitive(value)]))).reveal()
}

export function editOf(value: Json): NonNullable<Edit> {
  return typeof value === 'string' ? { text: value, isJson: false } : { text: JSON.stringify(value), isJson: true }
}

export function readEdit(kind: Kind, name: string, edit: Edit): { value: Json } | { problem: string } {
  if (edit === null) return { value: null }
  const { text, isJson } = edit
  if (kind === 'connection' && !name.includes('.')) {
    if (text === '') return { value: null }
    if (name === 'extra' && !isJsonObject(parseJsonText(text)?.value))
      return { problem: 'Enter a JSON object, such as {"sslmode": "require"}.' }
    if (name !== 'port') return { value: name === 'conn_type' ? normalizeConnType(text.trim()) : text }
    const value = parsePort(text)
    return value === undefined ? { problem: `Enter ${PORT_TEXT}.` } : { value }
  }
  if (!isJson || (kind === 'variable' && name === 'value')) return { value: text }
  return parseJsonText(text)
    ? { value: parseExactJson(text) }
    : { problem: 'Enter valid JSON, such as true or 30, or store the value as text.' }
}

export function changesBetween(before: Fields, after: Fields): Changes {
  const differing = [...after].filter(
    ([name, value]) => !before.has(name) || JSON.stringify(before.get(name) ?? null) !== JSON.stringify(value),
  )
  return new Map([
    ...differing.map(([name]) => [name, before.has(name) ? 'changed' : 'added'] as const),
    ...[...before.keys()].filter((name) => !after.has(name)).map((name) => [name, 'removed'] as const),
  ])
}

export function changesOf(names: readonly string[], patch: Fields): Changes {
  const written = [...patch.keys()]
  return new Map([
    ...names.filter((name) => written.some((one) => overlap(one, name))).map((name) => [name, 'removed'] as const),
    ...written
      .filter((name) => patch.get(name) !== null)
      .map((name) => [name, names.includes(name) ? 'changed' : 'added'] as const),
  ])
}

/** Returns whether writing one field overwrites the other, as with `extra` and `extra.sslmode`. */
export function overlap(a: string, b: string): boolean {
  return a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`)
}

/**
 * Returns the reason why Airflow cannot use this data, if any. Service secrets are not checked, because Airflow never
 * reads them.
 */
export function unusableReason({ kind, id, airflow }: Entry, data: JsonObject): string | undefined {
  if (kind === 'secret') return undefined
  const plain = sensitive(withPlainNumbers(data) as JsonObject)
  const reading =
    kind === 'variable'
      ? readStoredVariable(plain)
      : readStoredConnection(id, plain, providerOf(airflow.provider).generation)
  return reading.kind === 'lost' ? reading.reason : undefined
}

/** Like `unusableReason`, but needs only the entry's field names. Valid placeholders stand in for the values. */
export function unusableReasonFromNames(
  entry: Entry,
  names: readonly string[],
  patch: Fields = new Map(),
): string | undefined {
  const standIns = names.map((name): [string, Json] => [
    name,
    name === 'port' ? 1 : name === 'extra' ? '{}' : 'http://host',
  ])
  return unusableReason(entry, dataOf([...new Map([...standIns, ...patch])].filter(([, value]) => value !== null)))
}
