/**
 * The data of an entry field by field, and changes to it. Every object is taken apart, because a PATCH merges objects
 * and replaces only what is none. No message here holds a value. Pure.
 */
import { isJsonObject, type JsonObject, normalizeConnType, parseJsonText } from '../../src/airflow/connection.ts'
import { providerOf, readStoredConnection, readStoredVariable } from '../../src/airflow/index.ts'
import { assembleData } from '../../src/hub/entry-data.ts'
import { joinFieldPath } from '../../src/hub/field-path.ts'
import { parsePort, PORT_TEXT } from '../../src/hub/port.ts'
import { exactJsonText, exactNumberText, type Json, parseExactJson, sensitive } from '../../src/base/sensitive/index.ts'
import type { Entry, Kind } from './entry.ts'

/** By dotted name. Among changes, `null` removes the field. */
export type Fields = ReadonlyMap<string, Json>

/** What was typed into a field. `null` removes it. */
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

/** The form of a project's secret keeps each value as it is, `null` too. */
export function dataOf(fields: Iterable<readonly [string, Json]>): JsonObject {
  return assembleData('secret', new Map(Array.from(fields, ([name, value]) => [name, sensitive(value)]))).reveal()
}

export function editOf(value: Json): NonNullable<Edit> {
  return typeof value === 'string' ? { text: value, isJson: false } : { text: exactJsonText(value), isJson: true }
}

export function readEdit(kind: Kind, name: string, edit: Edit): { value: Json } | { problem: string } {
  if (edit === null) return { value: null }
  const { text, isJson } = edit
  if (kind === 'connection' && !name.includes('.')) {
    if (text === '') return { value: null }
    if (name === 'extra' && !isJsonObject(parseJsonText(text)?.value))
      return { problem: 'Write a JSON object, such as {"sslmode": "require"}.' }
    if (name !== 'port') return { value: name === 'conn_type' ? normalizeConnType(text.trim()) : text }
    const value = parsePort(text)
    return value === undefined ? { problem: `Write ${PORT_TEXT}.` } : { value }
  }
  if (!isJson || (kind === 'variable' && name === 'value')) return { value: text }
  return parseJsonText(text)
    ? { value: parseExactJson(text) }
    : { problem: 'Write JSON, such as true or 30, or store it as text.' }
}

export function changesBetween(before: Fields, after: Fields): Changes {
  const differing = [...after].filter(
    ([name, value]) => !before.has(name) || exactJsonText(before.get(name) ?? null) !== exactJsonText(value),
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

/** Whether writing one field overwrites the other: `extra` and `extra.sslmode` do. */
export function overlap(a: string, b: string): boolean {
  return a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`)
}

/** Why Airflow cannot use this data. Undefined if it can, or never reads it. */
export function lossOf({ kind, id, airflow }: Entry, data: JsonObject): string | undefined {
  if (kind === 'secret') return undefined
  const plain = sensitive(JSON.parse(exactJsonText(data)) as JsonObject)
  const reading =
    kind === 'variable'
      ? readStoredVariable(plain)
      : readStoredConnection(id, plain, providerOf(airflow.provider).generation)
  return reading.kind === 'lost' ? reading.reason : undefined
}

/** The same where only the names are known: a sound value stands in for each. */
export function lossByNames(entry: Entry, names: readonly string[], patch: Fields = new Map()): string | undefined {
  const standIns = names.map((name): [string, Json] => [
    name,
    name === 'port' ? 1 : name === 'extra' ? '{}' : 'http://host',
  ])
  return lossOf(entry, dataOf([...new Map([...standIns, ...patch])].filter(([, value]) => value !== null)))
}
