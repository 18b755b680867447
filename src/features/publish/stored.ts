/** Reads and writes the parts of a project's index. */
import { parseRecord } from '../../base/json/record.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { MAX_PARTS } from '../../core/apply/applied-catalog.ts'
import type { Session } from '../../core/entries/find.ts'
import { changeListPath, type EntryIndex, type IndexedEntry, indexPath } from '../../hub/entry-index.ts'
import { readSecret, VaultError, writeSecret } from '../../vault/index.ts'

/** In characters. With escapes and UTF-8 a part still stays below Vault's 1 MB. */
const MAX_PART_SIZE = 200_000

export type WholeIndex = Omit<EntryIndex, 'parts'>

export interface StoredIndex {
  /** Undefined if there is none in a known format. */
  readonly index: WholeIndex | undefined
  /** The version of the project's change list. */
  readonly changes: number
}

/** @throws {VaultError} */
export async function readIndex({ client, mount, hub, signal }: Session, vaultName: string): Promise<StoredIndex> {
  const list = await readSecret(client, mount, changeListPath(hub.name, vaultName), { signal })
  const changes = list.kind === 'absent' ? 0 : list.version
  const parts: EntryIndex[] = []
  while (parts.length < Math.min(parts[0]?.parts ?? 1, MAX_PARTS)) {
    const read = await readSecret(client, mount, indexPath(hub.name, vaultName, parts.length + 1), { signal })
    const json = read.kind === 'found' ? read.data.reveal()['json'] : undefined
    const part = typeof json === 'string' ? parseRecord(json) : undefined
    if (part?.['format'] !== 1 || !Array.isArray(part['entries'])) return { index: undefined, changes }
    parts.push(part as unknown as EntryIndex)
  }
  const [first] = parts
  if (first === undefined) return { index: undefined, changes }
  const { parts: _, ...head } = first
  const entries = parts.flatMap((part) => part.entries)
  return { index: { ...head, entries, copies: parts.flatMap(({ copies }) => copies) }, changes }
}

/** @throws {VaultError} */
export async function writeIndex(session: Session, vaultName: string, whole: WholeIndex): Promise<void> {
  const { client, mount, hub, signal } = session
  for (const [index, part] of partsOf(whole).entries()) {
    const path = indexPath(hub.name, vaultName, index + 1)
    const there = await readSecret(client, mount, path, { signal })
    const data = sensitive({ json: JSON.stringify(part) })
    try {
      await writeSecret(client, mount, path, data, there.kind === 'absent' ? 0 : there.version, signal)
    } catch (error) {
      // Another apply has written it in this moment, and its index is as good as ours.
      if (!(error instanceof VaultError) || error.code !== 'vault-cas-mismatch') throw error
    }
  }
}

function partsOf({ entries, copies, ...head }: WholeIndex): EntryIndex[] {
  const parts: (IndexedEntry | string)[][] = [[]]
  let size = 0
  for (const item of [...entries, ...copies]) {
    const { length } = JSON.stringify(item)
    if (size > 0 && size + length > MAX_PART_SIZE) {
      parts.push([])
      size = 0
    }
    size += length
    parts.at(-1)?.push(item)
  }
  return parts.map((items) => ({
    ...head,
    parts: parts.length,
    entries: items.filter((item) => typeof item !== 'string'),
    copies: items.filter((item) => typeof item === 'string'),
  }))
}
