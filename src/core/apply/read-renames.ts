/**
 * Reads what is stored under the former IDs of renamed entries. An entry that may move is read as the declared entry at
 * an old path, so the plan moves it like one that changes teams.
 */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { rotationPath } from '../../hub/access/record-rules.ts'
import { isCopy, isMarkedForOther } from '../../hub/formats/marks.ts'
import { type DeclaredEntry, type Hub, vaultNameOf } from '../../hub/index.ts'
import { readSecret, type VaultClient } from '../../vault/index.ts'
import { type FormerEntry, renameVerdict, withLaterIds } from '../plan/former-ids.ts'
import {
  type Actual,
  type ActualEntry,
  type ActualSettings,
  type Address,
  addressOf,
  type DesiredEntry,
  isEntry,
} from '../plan/index.ts'
import type { EntryOwners } from './entry-owners.ts'
import type { EntryReader } from './entry-reader.ts'
import type { ReadActualOptions } from './read-options.ts'
import { unlessDenied } from './unreadable.ts'

interface Context {
  readonly client: VaultClient
  readonly reader: EntryReader
  readonly keepers: EntryOwners
  readonly policies: readonly ActualSettings[]
  /** The listed paths of each address. */
  readonly paths: ReadonlyMap<Address | undefined, readonly string[]>
}

/** Returns the address that an ID has in Vault, where a service secret's folder may differ from its project's name. */
export function storedAddress(hub: Hub, kind: DeclaredEntry['kind'], id: string): Address {
  return addressOf(kind, kind === 'secret' ? id.replace(/^[^/]+/, (project) => vaultNameOf(hub, project)) : id)
}

export async function withRenames(
  read: readonly ActualEntry[],
  context: Context,
  options: ReadActualOptions,
): Promise<readonly Actual[]> {
  const { reader, policies } = context
  const { desired, isPrivate = false } = options
  const entries = desired.filter(isEntry)
  const renamed = (isPrivate ? withLaterIds(entries, read) : entries).filter(({ formerIds }) => formerIds !== undefined)
  if (renamed.length === 0) return read
  const own = groupBy(
    read.filter(({ keptBy }) => keptBy === undefined),
    ({ address }) => address,
  )
  const moving = new Set<string>()
  const added = await mapBounded(renamed, options.concurrency, async (entry): Promise<Actual[]> => {
    const former = await readFormer(entry, context, options)
    const verdict = renameVerdict(entry, { current: own.get(entry.address) ?? [], former, policies, isPrivate })
    if (verdict !== 'move') return verdict === 'unrelated' ? [] : [verdict]
    const found: Actual[] = []
    for (const { path, formerId } of former) {
      moving.add(path)
      const one = await reader.declared(entry, path)
      if (one !== undefined) found.push({ ...one, formerId })
    }
    return found
  })
  return [...read.filter(({ path }) => !moving.has(path)), ...added.flat()]
}

async function readFormer(
  entry: DesiredEntry,
  { client, reader, keepers, paths }: Context,
  { hub, signal }: ReadActualOptions,
): Promise<FormerEntry[]> {
  const { kind, formerIds = [] } = entry
  const found: FormerEntry[] = []
  for (const formerId of formerIds)
    for (const path of paths.get(storedAddress(hub, kind, formerId)) ?? []) {
      const one = await reader.former(path)
      if (one?.liveSince === undefined || isMarkedForOther(one.metadata, hub.name)) continue
      const record = rotationPath(hub, 'records', kind, formerId)
      const rotation = await unlessDenied(() => readSecret(client, hub.vault.mount, record, { signal }))
      const isRotating = rotation !== 'hidden' && rotation.kind === 'found' && Boolean(rotation.data.reveal()['open'])
      const isForeign = !isCopy(one.metadata) && (await keepers.isForeign(entry, one))
      found.push({ ...one, formerId, isForeign, isRotating })
    }
  // Another team may have an entry of its own with the same ID.
  const own = found.filter(({ isForeign }) => !isForeign)
  return own.some(({ metadata }) => !isCopy(metadata)) ? own : found
}
