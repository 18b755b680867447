/**
 * Converts between an entry's fields, keyed by dotted name, and the data stored in Vault.
 *
 *   connection  {"conn_type": "http", "port": 443, "extra": {"a": {"b": 1}}}  <->  conn_type, port, extra.a.b
 *   variable    {"value": "..."}                                              <->  value
 *   secret      {"binance": "...", "x.y": "..."}                              <->  binance, x\.y
 *
 * Only `extra` is flattened. Lists and empty mappings inside it are treated as single values. Data that Plenum writes
 * survives a round trip unchanged. Data from other writers (a string `extra`, unknown keys) is flattened without
 * normalization, so that it can be compared.
 */
import { isJsonObject } from '../airflow/connection.ts'
import { storedFields, withoutEmptyFields } from '../airflow/stored.ts'
import { exactNumberText, type Json, Sensitive, sensitive } from '../base/sensitive/index.ts'
import { joinFieldPath, splitFieldPath } from './field-path.ts'
import type { DeclaredEntry } from './hub.ts'
import { parsePort } from './port.ts'
import type { Mapping } from './value.ts'

type Kind = DeclaredEntry['kind']

/**
 * Builds the data to store in Vault. Converts a connection's port to a number, and stores a variable as a single string.
 */
export function assembleData(
  kind: Kind,
  fields: ReadonlyMap<string, Sensitive<Json>>,
): Sensitive<Record<string, Json>> {
  const tree: Tree = new Map()
  for (const [name, value] of fields) insertAtPath(tree, splitFieldPath(name), storedValue(kind, name, value.reveal()))
  const data = treeToMapping(tree)
  return sensitive(kind === 'connection' ? storedFields(data) : data)
}

export function flattenData(kind: Kind, data: Sensitive<Record<string, Json>>): ReadonlyMap<string, Sensitive<Json>> {
  const fields = new Map<string, Sensitive<Json>>()
  for (const [key, value] of Object.entries(data.reveal())) {
    if (kind === 'connection' && key === 'extra') flattenInto(fields, [key], value)
    else fields.set(joinFieldPath([key]), sensitive(value))
  }
  return fields
}

/**
 * Converts a port to a number and a variable to a string, as Airflow expects. A value copied from another entry may
 * have any type.
 */
function storedValue(kind: Kind, name: string, value: Json): Json {
  if (kind === 'connection' && name === 'port' && typeof value === 'string') return parsePort(value) ?? value
  if (kind === 'variable' && name === 'value' && typeof value !== 'string') return JSON.stringify(value)
  return value
}

function flattenInto(fields: Map<string, Sensitive<Json>>, keys: readonly string[], value: Json): void {
  if (isJsonObject(value) && exactNumberText(value) === undefined && Object.keys(value).length > 0) {
    for (const [key, inner] of Object.entries(value)) flattenInto(fields, [...keys, key], inner)
  } else {
    fields.set(joinFieldPath(keys), new Sensitive(value))
  }
}

type Tree = Map<string, Json | Tree>

function insertAtPath(tree: Tree, [key = '', ...rest]: readonly string[], value: Json): void {
  if (rest.length === 0) {
    tree.set(key, value)
    return
  }
  const there = tree.get(key)
  const branch: Tree = there instanceof Map ? there : new Map()
  tree.set(key, branch)
  insertAtPath(branch, rest, value)
}

function treeToMapping(tree: Tree): Mapping {
  return Object.fromEntries([...tree].map(([key, value]) => [key, value instanceof Map ? treeToMapping(value) : value]))
}

/** Omits the empty fields that are not declared. plenum.yaml cannot declare one, such as a URI's schema. */
export function comparedFields(
  kind: Kind,
  data: Sensitive<Record<string, Json>>,
  declared: ReadonlyMap<string, unknown>,
): ReadonlyMap<string, Sensitive<Json>> {
  const all = flattenData(kind, data)
  if (kind !== 'connection') return all
  const filled = flattenData(kind, data.map(withoutEmptyFields))
  return new Map([...all].filter(([name]) => filled.has(name) || declared.has(name)))
}
