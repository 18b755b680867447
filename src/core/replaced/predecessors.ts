/** An id that is changed in plenum.yaml deletes one entry and creates another. The old entry's history still counts. */
import { canonicalJson } from '../../base/sensitive/index.ts'
import type { KvMount } from '../../vault/kv-mount.ts'
import { type ActualEntry, idOf, type Return } from '../plan/index.ts'
import { readVersionsBefore } from './history.ts'
import { type EntryName, type Fields, isDistinctive } from './secrets.ts'

/** Returns a check for new entries: which of their secrets were replaced in one of the `deleted`. @throws {VaultError} */
export async function readPredecessors(
  kv: KvMount,
  deleted: readonly ActualEntry[],
): Promise<(entry: EntryName, after: Fields) => Return[]> {
  const replaced = new Map<string, Pick<Return, 'version' | 'of'>>()
  const current = new Set<string>()
  for (const { kind, address, path, version: newest } of deleted) {
    const entry = { kind, id: idOf(address) }
    const versions = await readVersionsBefore(kv, entry, { path, version: newest + 1 })
    for (const { version, fields } of versions.toReversed())
      for (const [, text] of secretsOf(entry, fields))
        if (version === newest) current.add(text)
        else replaced.set(text, { version, of: address })
  }
  return (entry, after) =>
    secretsOf(entry, after).flatMap(([field, text]): Return[] => {
      const found = current.has(text) ? undefined : replaced.get(text)
      return found === undefined ? [] : [{ field, reason: 'replaced', ...found }]
    })
}

function secretsOf(entry: EntryName, fields: Fields): (readonly [field: string, text: string])[] {
  return [...fields].flatMap(([field, value]) =>
    isDistinctive(entry, fields, field) ? [[field, canonicalJson(value.reveal())] as const] : [],
  )
}
