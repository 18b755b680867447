/**
 * Checks a renamed entry against the history of its old ID. Changing an ID in plenum.yaml deletes one entry and creates
 * another.
 */
import { append } from '../../base/collections/groups.ts'
import { canonicalJson, type Json, type Sensitive } from '../../base/sensitive/index.ts'
import { fieldsOf, RENAMED_FROM } from '../../hub/index.ts'
import type { KvMount } from '../../vault/kv-mount.ts'
import { type ActualEntry, idOf, type RevertedField } from '../plan/index.ts'
import { readVersionsBefore } from './history.ts'
import { type EntryName, type Fields, isDistinctive } from './secrets.ts'

export type Predecessor = Pick<ActualEntry, 'kind' | 'address' | 'path' | 'version'>

type ReplacedSecret = Pick<Predecessor, 'address' | 'version'> & { readonly value: Sensitive<Json> }

/** Returns the secrets that these entries have in an older version, but not in a newest version. @throws {VaultError} */
export async function readReplacedSecrets(
  kv: KvMount,
  entries: readonly Predecessor[],
): Promise<ReadonlyMap<string, ReplacedSecret>> {
  const replaced = new Map<string, ReplacedSecret>()
  const current: string[] = []
  for (const { kind, address, path, version: newest } of entries) {
    const entry = { kind, id: idOf(address) }
    const versions = await readVersionsBefore(kv, entry, { path, version: newest + 1 })
    for (const { version, fields } of versions.toReversed())
      for (const { text, value } of secretsOf(entry, fields))
        if (version === newest) current.push(text)
        else replaced.set(text, { address, version, value })
  }
  for (const text of current) replaced.delete(text)
  return replaced
}

/** Returns a function that finds the fields that would gain a secret that `deleted` have replaced. @throws {VaultError} */
export async function readPredecessors(
  kv: KvMount,
  deleted: readonly Predecessor[],
): Promise<(entry: EntryName, after: Fields, present?: Fields) => RevertedField[]> {
  const replaced = await readReplacedSecrets(kv, deleted)
  return (entry, after, present = new Map()) => {
    const kept = new Set(secretsOf(entry, present).map(({ text }) => text))
    return secretsOf(entry, after).flatMap(({ field, text }): RevertedField[] => {
      const found = kept.has(text) ? undefined : replaced.get(text)
      return found === undefined ? [] : [{ field, reason: 'replaced', version: found.version, of: found.address }]
    })
  }
}

export interface CreatedEntry {
  readonly entry: EntryName
  readonly fields: Fields
}

/** Returns a function that finds the new entries with a predecessor's ID before a rename, or with all its secrets. */
export function successorFinder(
  kv: KvMount,
  created: readonly CreatedEntry[],
): (one: Predecessor) => Promise<EntryName[]> {
  const byId = new Map(created.map(({ entry }) => [`${entry.kind}:${entry.id}`, entry]))
  const holders = new Map<string, EntryName[]>()
  for (const { entry, fields } of created) for (const { text } of secretsOf(entry, fields)) append(holders, text, entry)
  return async ({ kind, address, path, version }) => {
    const entry = { kind, id: idOf(address) }
    const { data, marks } = await kv.readValue(path, version)
    const secrets = data === undefined ? [] : secretsOf(entry, fieldsOf(entry, data))
    const former = byId.get(`${kind}:${marks[RENAMED_FROM] ?? ''}`)
    const [first = [], ...rest] = secrets.map(({ text }) => holders.get(text) ?? [])
    return former === undefined ? first.filter((one) => rest.every((all) => all.includes(one))) : [former]
  }
}

function secretsOf(entry: EntryName, fields: Fields): { field: string; text: string; value: Sensitive<Json> }[] {
  return [...fields].flatMap(([field, value]) =>
    isDistinctive(entry, fields, field) ? { field, text: canonicalJson(value.reveal()), value } : [],
  )
}
