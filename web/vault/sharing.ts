/**
 * Finds the entries that other projects share with a team, and checks an entry for sharing problems. Never reads a
 * value.
 */
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { objectPath, SHARED } from '../../src/hub/layout.ts'
import { type Attention, type Catalogs, type Entry, entryIn, findDeclared, type Kind } from '../model/entry.ts'
import { type Copies, copyIssue, hidingIssue, ownerOfCopy } from '../model/sharing.ts'
import { locate, type EntrySnapshot } from './catalogs.ts'
import { indexedEntry, type Indexes, readBareIndexes, sharedWith } from './indexes.ts'
import { MAX_PARALLEL_REQUESTS, readHistory, readNames } from './kv.ts'
import { projectOf, readCatalogs } from './read-catalogs.ts'
import { expecting, isRequestFailure } from './request.ts'

export async function readCopies(env: string, paths: readonly string[]): Promise<Copies> {
  const read = (path: string) =>
    readHistory(env, path).catch((error: unknown) => expecting('denied')(error) ?? ('hidden' as const))
  return new Map(await mapBounded(paths, MAX_PARALLEL_REQUESTS, async (path) => [path, await read(path)] as const))
}

function mayHide({ kind, catalog, declared, sharedBy }: Entry): boolean {
  return catalog?.teams === 'apart' && kind !== 'secret' && declared === undefined && sharedBy === undefined
}

/**
 * Checks whether a team's undeclared `entry` has the same id as an entry that is shared with the team. If so, returns
 * the project that owns the shared entry. Uses only the catalogs and indexes.
 */
export function knownSharer(entry: Entry, catalogs: Catalogs, indexes: Indexes): string | undefined {
  if (!mayHide(entry) || entry.catalog === undefined) return undefined
  const other = findDeclared(catalogs, entry.kind, entry.id)
  if (other === undefined) return sharedWith(indexes, entry)?.sharedBy
  const teams = other.declared?.sharedWith
  return teams === 'all' || teams?.includes(entry.catalog.project) ? other.catalog?.project : undefined
}

/** Like `knownSharer`, but also checks the folder that all teams read. */
export async function findSharer(env: string, entry: Entry): Promise<string | undefined> {
  if (!mayHide(entry)) return undefined
  const known = knownSharer(entry, await readCatalogs(env), await readBareIndexes(env))
  return known ?? (await copyAt(env, inSharedFolder(entry)))?.entry.sharedBy
}

function inSharedFolder(entry: Entry): Entry {
  const { kind, id, catalog } = entry
  return catalog && kind !== 'secret' ? { ...entry, path: objectPath(catalog.vault, kind, id, SHARED) } : entry
}

async function copyAt(env: string, entry: Entry): Promise<EntrySnapshot | undefined> {
  const history = await readHistory(env, entry.path).catch(expecting('denied'))
  const owner = history?.state === 'there' ? ownerOfCopy(entry, history) : undefined
  if (owner === undefined) return undefined
  const names = await readNames(env, entry.path, history)
  return { env, entry: { ...entry, sharedBy: projectOf(owner) }, history, names, copies: [] }
}

/**
 * Like `locate`, but if the team has no entry with this id, falls back to an entry that is shared with the team. Never
 * write to the returned entry, because it may be a copy.
 */
export async function locateToRead(env: string, kind: Kind, id: string, project = ''): Promise<EntrySnapshot> {
  const catalogs = await readCatalogs(env)
  const teams = catalogs.filter((one) => kind !== 'secret' && (project === '' || one.project === project))
  const findCopy = async () => {
    const own = teams.flatMap((one) => (one.teams === 'apart' ? entryIn(one, kind, id) : []))
    for (const entry of [...own, ...own.slice(0, 1).map(inSharedFolder)]) {
      const copy = await copyAt(env, entry)
      if (copy) return copy
    }
    return undefined
  }
  const seen = await locate(env, kind, id, project).catch(async (error: unknown) => {
    const copy =
      isRequestFailure(error, 'refused') && (project !== '' || teams.length === 1) ? await findCopy() : undefined
    if (copy === undefined) throw error
    return copy
  })
  if (seen.entry.declared || seen.entry.sharedBy !== undefined) return seen
  if (catalogs[0].teams === 'apart') return (seen.history?.state === 'there' ? undefined : await findCopy()) ?? seen
  const indexes = await readBareIndexes(env)
  for (const catalog of teams) {
    const sharedBy = sharedWith(indexes, { ...seen.entry, catalog })?.sharedBy
    if (sharedBy !== undefined) return { ...seen, entry: { ...seen.entry, catalog, sharedBy }, copies: [] }
  }
  return seen
}

/**
 * Returns an entry's sharing problem, such as a stale copy. `paths` limits which copies are checked (default: all). An
 * entry that is itself a copy is checked only if the user can access the source entry.
 */
export async function sharingIssue(seen: EntrySnapshot, paths?: readonly string[]): Promise<Attention | undefined> {
  const { env, entry, history } = seen
  if (history?.state !== 'there') return undefined
  if (entry.sharedBy !== undefined) {
    const original = findDeclared(await readCatalogs(env), entry.kind, entry.id)
    return (
      original &&
      sharingIssue({ ...seen, entry: original, history: await readHistory(env, original.path) }, [entry.path])
    )
  }
  const sharer = await findSharer(env, entry)
  if (sharer !== undefined) return hidingIssue(env, entry, sharer)
  const due = (entry.declared?.copies ?? []).filter((path) => paths?.includes(path) ?? true)
  if (due.length === 0) return undefined
  const [indexed, copies] = await Promise.all([indexedEntry(env, entry), readCopies(env, due)])
  return copyIssue({ ...seen, indexed }, copies, due)
}
