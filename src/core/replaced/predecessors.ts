/**
 * Checks a renamed entry against the history of its old ID. Changing an ID in plenum.yaml deletes one entry and creates
 * another.
 */
import { canonicalJson } from '../../base/sensitive/index.ts'
import type { KvMount } from '../../vault/kv-mount.ts'
import { type ActualEntry, idOf, type RevertedField } from '../plan/index.ts'
import { readVersionsBefore } from './history.ts'
import { type EntryName, type Fields, isDistinctive } from './secrets.ts'

/**
 * Returns a function that finds the outdated secrets that an entry would gain. A secret is outdated if the `deleted`
 * entries have it in an older version, but not in a newest version.
 * @throws {VaultError}
 */
export async function readPredecessors(
  kv: KvMount,
  deleted: readonly ActualEntry[],
): Promise<(entry: EntryName, after: Fields, present?: Fields) => RevertedField[]> {
  const replaced = new Map<string, Pick<RevertedField, 'version' | 'of'>>()
  const current = new Set<string>()
  for (const { kind, address, path, version: newest } of deleted) {
    const entry = { kind, id: idOf(address) }
    const versions = await readVersionsBefore(kv, entry, { path, version: newest + 1 })
    for (const { version, fields } of versions.toReversed())
      for (const [, text] of secretsOf(entry, fields))
        if (version === newest) current.add(text)
        else replaced.set(text, { version, of: address })
  }
  return (entry, after, present = new Map()) => {
    const kept = new Set(secretsOf(entry, present).map(([, text]) => text))
    return secretsOf(entry, after).flatMap(([field, text]): RevertedField[] => {
      const found = current.has(text) || kept.has(text) ? undefined : replaced.get(text)
      return found === undefined ? [] : [{ field, reason: 'replaced', ...found }]
    })
  }
}

function secretsOf(entry: EntryName, fields: Fields): (readonly [field: string, text: string])[] {
  return [...fields].flatMap(([field, value]) =>
    isDistinctive(entry, fields, field) ? [[field, canonicalJson(value.reveal())] as const] : [],
  )
}
