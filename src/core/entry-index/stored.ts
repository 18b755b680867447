/** Reads and writes the parts of a project's index. */
import { canonicalJson, sensitive } from '../../base/sensitive/index.ts'
import {
  type ChangeList,
  changeListPath,
  type EntryIndex,
  type IndexedEntry,
  indexPath,
  type SharedEntry,
} from '../../hub/formats/entry-index.ts'
import { splitIntoParts } from '../../hub/formats/record-parts.ts'
import { readSecret, VaultError, writeSecret } from '../../vault/index.ts'
import { capabilitiesOn } from '../apply/index.ts'
import type { Session } from '../entries/find.ts'
import { parseChangeList } from '../store/index.ts'
import { parsePart } from './schema.ts'

/**
 * How often an index or status is rewritten even if nothing has changed. This keeps the displayed time of the last
 * update recent.
 */
export const REFRESH_MS = 600_000
const ATTEMPTS = 3

export type IndexReading = Pick<Session, 'client' | 'mount' | 'hub' | 'signal'>

export type WholeIndex = Omit<EntryIndex, 'parts'>

interface StoredIndex {
  readonly vaultName: string
  /** Undefined if the index does not exist or one of its parts is invalid. */
  readonly index: WholeIndex | undefined
  /** The parts that were read, in order. */
  readonly parts: readonly StoredPart[]
}

interface StoredPart {
  readonly version: number
  readonly json?: string
  /** Whether `delete_version_after` will delete this version. */
  readonly isExpiring?: boolean
}

/**
 * Filters `vaultNames` to the projects whose index the token may write. Returns all of `vaultNames` if the token may
 * not check its own permissions.
 * @throws {VaultError}
 */
export async function mayPublish(
  { client, mount, hub, signal }: Session,
  vaultNames: readonly string[],
): Promise<string[]> {
  const pathOf = (name: string): string => `${mount}/data/${indexPath(hub.name, name)}`
  const may = await capabilitiesOn(client, vaultNames.map(pathOf), signal)
  return vaultNames.filter((name) => may(pathOf(name), 'update') !== false)
}

/** Reads a project's change list and its version, which is 0 if the list does not exist. @throws {VaultError} */
export async function readChangeList(
  { client, mount, hub, signal }: Session,
  vaultName: string,
): Promise<Pick<ChangeList, 'changed'> & { readonly version: number }> {
  const list = await readSecret(client, mount, changeListPath(hub.name, vaultName), { signal })
  const changed = list.kind === 'found' ? parseChangeList(list.data.reveal()['json']) : []
  return { version: list.kind === 'absent' ? 0 : list.version, changed }
}

/** Reads all parts of a project's index and joins them. @throws {VaultError} */
export async function readIndex(session: IndexReading, vaultName: string): Promise<StoredIndex> {
  const parts: StoredPart[] = []
  const parsed: EntryIndex[] = []
  while (parts.length < (parsed[0]?.parts ?? 1)) {
    const stored = await readPart(session, vaultName, parts.length + 1)
    parts.push(stored)
    const part = parsePart(stored.json ?? '')
    if (part === undefined) break
    parsed.push(part)
  }
  const [first] = parsed
  // All parts of an index are written with the same timestamp. A mismatch means that the write was interrupted.
  if (first?.parts !== parsed.length || parsed.some(({ at }) => at !== first.at))
    return { vaultName, index: undefined, parts }
  const { parts: _, ...head } = first
  const entries = parsed.flatMap((part) => part.entries)
  const copies = parsed.flatMap((part) => part.copies)
  const shared = parsed.flatMap((part) => part.shared ?? [])
  return { vaultName, index: { ...head, entries, copies, ...(shared.length > 0 && { shared }) }, parts }
}

async function readPart(
  { client, mount, hub, signal }: IndexReading,
  vaultName: string,
  part: number,
): Promise<StoredPart> {
  const read = await readSecret(client, mount, indexPath(hub.name, vaultName, part), { signal })
  if (read.kind !== 'found') return { version: read.kind === 'absent' ? 0 : read.version }
  const { json } = read.data.reveal()
  return { version: read.version, json: typeof json === 'string' ? json : '', isExpiring: read.expiresAt !== undefined }
}

/**
 * Calls `make` with the current index and stores the result. Nothing is stored if the result is undefined or equals the
 * current index. On a write conflict, reads the index again and repeats the call.
 * @throws {VaultError}
 */
export async function updateIndex(
  session: Session,
  first: StoredIndex,
  make: (before: WholeIndex | undefined) => Promise<WholeIndex | undefined>,
): Promise<void> {
  for (let stored = first, attempt = 1; ; attempt += 1) {
    const index = await make(stored.index)
    // If the stored index has an expiry date (`delete_version_after`), rewrite it even when nothing has changed. Each
    // write postpones the expiry.
    if (index === undefined || (isCurrent(stored.index, index) && !stored.parts.some((one) => one.isExpiring))) return
    try {
      return await writeParts(session, stored, index)
    } catch (error) {
      if (!(error instanceof VaultError) || error.code !== 'vault-cas-mismatch' || attempt === ATTEMPTS) throw error
      stored = await readIndex(session, stored.vaultName)
    }
  }
}

function isCurrent(before: WholeIndex | undefined, after: WholeIndex): boolean {
  if (before === undefined) return false
  const timesOf = ({ at, usesAt, entries, shared = [] }: WholeIndex): number[] => [
    at,
    usesAt ?? 0,
    ...entries.flatMap(({ rotation }) => rotation?.state?.checkedAt ?? []),
    ...shared.map(({ checkedAt }) => checkedAt),
  ]
  const withoutTimes = (index: WholeIndex): string =>
    canonicalJson(
      JSON.parse(JSON.stringify({ ...index, at: 0, usesAt: 0 }, (key, value) => (key === 'checkedAt' ? 0 : value))),
    )
  const earlier = timesOf(before)
  return (
    timesOf(after).every((time, index) => Math.abs(time - (earlier[index] ?? 0)) < REFRESH_MS) &&
    withoutTimes(before) === withoutTimes(after)
  )
}

async function writeParts(session: Session, { vaultName, parts }: StoredIndex, whole: WholeIndex): Promise<void> {
  const { client, mount, hub, signal } = session
  for (const [index, part] of partsOf(whole).entries()) {
    const there = parts[index] ?? (await readPart(session, vaultName, index + 1))
    const json = JSON.stringify(part)
    if (json === there.json && there.isExpiring !== true) continue
    const path = indexPath(hub.name, vaultName, index + 1)
    await writeSecret(client, mount, path, sensitive({ json }), there.version, signal)
  }
}

function partsOf({ entries, copies, shared = [], ...head }: WholeIndex): EntryIndex[] {
  const parts = splitIntoParts([...entries, ...copies, ...shared])
  const isShared = (item: IndexedEntry | string): item is SharedEntry => typeof item !== 'string' && 'sharedBy' in item
  return parts.map((items) => ({
    ...head,
    parts: parts.length,
    entries: items.filter((item) => typeof item !== 'string').filter((item) => !isShared(item)),
    copies: items.filter((item) => typeof item === 'string'),
    ...(items.some(isShared) && { shared: items.filter(isShared) }),
  }))
}
