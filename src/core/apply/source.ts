/**
 * Resolves `vault` references: finds the value in the source entry, and computes the form it has once stored in the
 * target field.
 *
 * A value copied into a connection's `extra` may be a mapping. It is declared under one name but would be read back as
 * one field per leaf, so both sides are folded to the declared name before they are compared.
 */
import { assembleData, flattenData } from '../../hub/index.ts'
import type { EntryKind } from '../plan/index.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import type { SecretData } from '../../vault/index.ts'
import { locate, type EntryFolder } from './locate.ts'

/**
 * Finds a field by its plenum.yaml name (`password`, `extra.api_key`), or else a top-level key with that name. Returns
 * undefined if the field is missing. An empty string counts as missing, because the stored form omits it.
 */
export function sourceField(
  places: readonly EntryFolder[],
  path: string,
  data: SecretData,
  field: string,
): Sensitive<Json> | undefined {
  const kind = locate(places, path)?.kind ?? 'secret'
  const found = flattenData(kind, data).get(field) ?? member(data, field)
  return found?.reveal() === '' ? undefined : found
}

/**
 * Returns the value that `flattenData` would produce after `value` is stored in the field, or undefined if it would be
 * omitted.
 */
export function storedField(kind: EntryKind, name: string, value: Sensitive<Json>): Sensitive<Json> | undefined {
  return foldFields(flattenData(kind, assembleData(kind, new Map([[name, value]]))), [name]).get(name)
}

/** Folds the fields nested under each of `names` into a single field with that name. */
export function foldFields(
  fields: ReadonlyMap<string, Sensitive<Json>>,
  names: readonly string[],
): ReadonlyMap<string, Sensitive<Json>> {
  if (names.length === 0) return fields
  const folded = new Map<string, Sensitive<Json>>()
  const groups = new Map<string, [string, Json][]>()
  for (const [field, value] of fields) {
    const name = names.find((one) => field.startsWith(`${one}.`))
    if (name === undefined) folded.set(field, value)
    else groups.set(name, [...(groups.get(name) ?? []), [field.slice(name.length), value.reveal()]])
  }
  for (const [name, leaves] of groups) folded.set(name, sensitive<Json>(Object.fromEntries(leaves)))
  return folded
}

function member(data: SecretData, name: string): Sensitive<Json> | undefined {
  const record = data.reveal()
  const value = Object.hasOwn(record, name) ? record[name] : undefined
  return value === undefined ? undefined : sensitive(value)
}
