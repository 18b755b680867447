/**
 * Resolves `vault` references: finds the value in the source entry, and converts it to the stored format of the target
 * field.
 *
 * A reference may copy a mapping into a connection's `extra`. The declaration then has one field, such as `extra.tls`,
 * but reading the entry back yields `extra.tls.cert` and `extra.tls.key`. To compare the two, this module merges the
 * nested fields back into `extra.tls`.
 */
import { assembleData, flattenData } from '../../hub/index.ts'
import type { EntryKind } from '../plan/index.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import type { SecretData } from '../../vault/index.ts'
import { locate, type EntryFolder } from './locate.ts'

/**
 * Finds a field by its name in plenum.yaml (`password`, `extra.api_key`). If there is no such field, looks for a
 * top-level key with that name. Returns undefined if neither exists. An empty string counts as missing, because empty
 * fields are omitted when an entry is stored.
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
 * Predicts how `value` would read back through `flattenData` after being stored in this field. Returns undefined if the
 * field would be omitted.
 */
export function storedField(kind: EntryKind, name: string, value: Sensitive<Json>): Sensitive<Json> | undefined {
  return foldFields(flattenData(kind, assembleData(kind, new Map([[name, value]]))), [name]).get(name)
}

/**
 * Merges nested fields into their parent. If `names` has `extra.tls`, then `extra.tls.cert` and `extra.tls.key` become
 * a single `extra.tls` field.
 */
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
