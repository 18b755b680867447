/**
 * Loads all entries of one environment without sending a request per entry. If the server supports `detailed-metadata`,
 * the folder listing includes each entry's versions. Otherwise the versions come from the index that `plenum apply`
 * stores in Vault. A limited number of entries are then checked individually.
 *
 * Invariant: an item that was not just read from Vault has `asOf` (older data) or `lacks` (missing data) set.
 */
import { mapBounded } from '../../src/base/concurrency/index.ts'
import type { Catalog } from '../../src/hub/formats/catalog-format.ts'
import { isCopy, PROJECT, WRITTEN_VERSION } from '../../src/hub/formats/marks.ts'
import {
  type Attention,
  attentionOf,
  type Catalogs,
  declaredEntries,
  type Entry,
  entryIn,
  folderOf,
  type History,
  hasOwnFolder,
  isWrittenByPlenum,
  nameOf,
  projectOf,
  unappliedIssue,
} from '../model/entry.ts'
import { unusableReasonFromNames } from '../model/fields.ts'
import { dagUsage, type Indexed, indexedVersion } from '../model/published.ts'
import { type Copies, copyIssue, hidingIssue, ownerOfCopy, publishedStale } from '../model/sharing.ts'
import { usersText } from '../model/usage.ts'
import { readDeclared, withCurrentDeclarations } from './current-declarations.ts'
import { copiesIn, type Folder, foldersOf, listFolders, writableOf } from './folders.ts'
import { type Indexes, indexedIn, readBareIndexes, readIndexes } from './indexes.ts'
import { MAX_PARALLEL_REQUESTS, historyOf, readHistory, readNames, versionOf } from './kv.ts'
import { isLocal } from './local.ts'
import { memoryOf } from './memory.ts'
import { outdatedPaths, setOutdated } from './outdated-rows.ts'
import { pause } from './pause.ts'
import { projectOf as projectNamed, readCatalogs, readHidden, readIgnored } from './read-catalogs.ts'
import { expecting, isRequestFailure } from './request.ts'
import { knownSharer, readCopies } from './sharing.ts'
import { messageOf } from '../format.ts'

/**
 * The maximum number of entries to check individually each time the list loads. A check takes two requests: one for the
 * metadata and one for the field names.
 */
const MAX_CHECKS = 100
/** If a hub has more declared entries than this, the list first shows a preview. */
const PREVIEW_THRESHOLD = 1000
const NO_COPIES: Copies = new Map()

export interface Item {
  readonly env: string
  entry: Entry
  /**
   * The data that `complete()` still needs to fetch from Vault. The special value `'right'` means that the user has no
   * permission to read the entry.
   */
  lacks: 'history' | 'names' | 'copies' | 'right' | undefined
  /** If the history comes from the index, it contains only the newest version. */
  history?: History | undefined
  /**
   * When `history` was last known to be current. Set only if `history` comes from the index or from an earlier request.
   */
  asOf?: number | undefined
  loss?: string | undefined
  /** For the item of an environment variable: the item of its entry, from which it is derived. */
  readonly whole?: Item
  /** The entry's copies whose metadata is known. */
  copies?: Copies | undefined
  /** The entry's index data. Undefined if its project has no usable index. */
  indexed?: Indexed | undefined
  readonly sources: Pick<Inventory, 'catalogs' | 'indexes'>
}

export interface Inventory {
  /**
   * The catalogs as of the last apply. Writes always use these catalogs, even if `items` includes later changes to
   * plenum.yaml.
   */
  readonly catalogs: Catalogs
  /** The catalogs of the projects in which the user can add entries. */
  readonly writable: readonly Catalog[]
  /** The projects that exist in this environment, but that the user cannot see. */
  readonly hidden: ReadonlySet<string>
  readonly items: readonly Item[]
  /** False if a folder could not be listed. Its undeclared entries are then known only from the index. */
  readonly isWhole: boolean
  /**
   * True if the items were built from the catalogs and indexes alone. No folder has been listed and no entry has been
   * checked yet.
   */
  readonly isPreview: boolean
  /** The folders that could not be listed for a reason other than permissions. */
  readonly unlisted: readonly string[]
  /** Warnings about ignored content in the catalogs. */
  readonly ignored: readonly string[]
  /** True if the declarations come from the last apply, so plenum.yaml may have changed since. */
  readonly isAsApplied: boolean
  readonly indexes: Indexes
  readonly readAt: number
}

type Preview = (inventory: Inventory) => void

const PRELOAD_TTL_MS = 2000
const preloaded = new WeakMap<object, { readonly first: Promise<Inventory>; readonly reading: Promise<Inventory> }>()

/**
 * Starts loading an environment's entries, and keeps the result for the next `readInventory` call. This way, the home
 * route and the screen that it redirects to load the entries only once.
 */
export function preloadInventory(env: string): Promise<Inventory> {
  const memory = memoryOf(env)
  let preview: Preview | undefined
  const first = new Promise<Inventory>((resolve) => (preview = resolve))
  const reading = readAll(env, preview)
  preloaded.set(memory, { first, reading })
  const expire = () => setTimeout(() => preloaded.delete(memory), PRELOAD_TTL_MS)
  reading.then(expire, expire)
  return reading
}

/**
 * Reads an environment's inventory. For a large hub, first calls `preview` with the data from the indexes, because
 * listing thousands of entries is slow.
 */
export function readInventory(env: string, preview?: Preview): Promise<Inventory> {
  const started = preloaded.get(memoryOf(env))
  preloaded.delete(memoryOf(env))
  void started?.first.then(preview)
  return started?.reading ?? readAll(env, preview)
}

async function readAll(env: string, preview: Preview | undefined): Promise<Inventory> {
  try {
    return await readApplied(env, preview)
  } catch (error) {
    const [first, ...rest] = isLocal && isRequestFailure(error, 'absent') ? await readDeclared(env) : []
    if (first === undefined) throw error
    return readUnapplied(env, [first, ...rest], messageOf(error))
  }
}

/** Lists what plenum.yaml declares for an environment that was never applied. */
async function readUnapplied(env: string, catalogs: Catalogs, warning: string): Promise<Inventory> {
  const sources = { catalogs, indexes: new Map(), readAt: Date.now() }
  const folders = await listFolders(env, catalogs)
  const items = itemsOf(env, sources, folders, new Set())
  return {
    ...sources,
    ...coverageOf(folders),
    items,
    writable: [],
    hidden: new Set(),
    ignored: [warning],
    isAsApplied: false,
  }
}

function coverageOf(folders: readonly Folder[]): Pick<Inventory, 'isWhole' | 'isPreview' | 'unlisted'> {
  return {
    isWhole: folders.every(({ listed, isShared }) => isShared || typeof listed !== 'string'),
    isPreview: folders.some(({ listed }) => listed === 'pending'),
    unlisted: folders.flatMap(({ path, listed }) => (listed === 'refused' ? path : [])),
  }
}

async function readApplied(env: string, preview: Preview | undefined): Promise<Inventory> {
  const readAt = Date.now()
  const [applied, ignored, hidden] = await Promise.all([readCatalogs(env), readIgnored(env), readHidden(env)])
  const isSmall = applied.reduce((sum, { entries }) => sum + entries.length, 0) <= PREVIEW_THRESHOLD
  const isLarge = preview !== undefined && !isSmall
  const [writable, bare, early, current] = await Promise.all([
    writableOf(env, applied),
    readBareIndexes(env),
    isLarge ? undefined : listFolders(env, applied),
    // Read the current plenum.yaml only for a small hub, because parsing a large file would delay the list.
    isLocal && isSmall ? withCurrentDeclarations(env, applied) : undefined,
  ])
  const catalogs = current?.catalogs ?? applied
  const changedIn = (indexes: Indexes) =>
    new Set([
      ...memoryOf(env).written.keys(),
      ...outdatedPaths(env),
      ...[...indexes.values()].flatMap((one) => one.changed.map(({ path }) => path)),
    ])
  const inventoryOf = (indexes: Indexes, folders: readonly Folder[]): Inventory => ({
    catalogs: applied,
    writable,
    items: itemsOf(env, { catalogs, indexes }, folders, changedIn(indexes)),
    ...coverageOf(folders),
    hidden,
    ignored: [...ignored.values(), ...(current?.warning === undefined ? [] : [current.warning])],
    isAsApplied: catalogs === applied,
    indexes,
    readAt,
  })
  if (isLarge && [...bare.values()].every(({ catalog, index }) => !catalog || typeof index !== 'string')) {
    preview(inventoryOf(bare, foldersOf(catalogs)))
    // Yield first, so that the requests below do not delay rendering the preview.
    await pause(0)
  }
  // The early listing lacks the folders of projects that were never applied.
  const listed = catalogs.length === applied.length ? early : undefined
  const [indexes, folders] = await Promise.all([readIndexes(env), listed ?? listFolders(env, catalogs)])
  const inventory = inventoryOf(indexes, folders)
  await mapBounded(dueChecks(inventory.items, changedIn(indexes), catalogs), MAX_PARALLEL_REQUESTS, complete)
  return inventory
}

function itemsOf(
  env: string,
  sources: Item['sources'],
  folders: readonly Folder[],
  changed: ReadonlySet<string>,
): Item[] {
  const { catalogs, indexes } = sources
  const { written } = memoryOf(env)
  const declared = new Map(declaredEntries(catalogs).map((entry) => [entry.path, entry]))
  const copies = new Set([...indexes.values()].flatMap(({ index }) => (typeof index === 'string' ? [] : index.copies)))
  const declaredCopies = new Set([...declared.values()].flatMap((entry) => entry.declared?.copies ?? []))
  const shared = sharedEntries(sources)
  const listedCopies = copiesIn(folders, declaredCopies)
  const items = new Map<string, Item>()
  const add = (found: Entry): Item => {
    const entry = declared.get(found.path) ?? shared.get(found.path) ?? found
    const item: Item = { env, entry, lacks: 'history', sources }
    const listed = entry.declared?.copies?.filter((path) => listedCopies.has(path))
    if (listed?.length) item.copies = new Map(listed.map((path) => [path, historyOf(env, listedCopies.get(path))]))
    items.set(entry.path, item)
    return item
  }

  for (const folder of folders) {
    const { kind, catalog, listed, isShared } = folder
    if (isShared && typeof listed === 'string') continue
    if (typeof listed === 'string') {
      for (const entry of knownIn(folder, indexes, [...written.values()])) fillFromCache(add(entry), changed, false)
      continue
    }
    for (const [name, metadata] of listed) {
      const own = entryIn(catalog, kind, name)
      const entry = isShared ? { ...own, path: `${folder.path}/${name}`, sharedBy: '' } : own
      if (isShared && declaredCopies.has(entry.path)) continue
      if (metadata !== undefined) setItemHistory(add(entry), historyOf(env, metadata))
      else if (
        !(copies.has(entry.path) && declaredCopies.has(entry.path)) ||
        declared.has(entry.path) ||
        changed.has(entry.path)
      )
        fillFromCache(add(entry), changed, true)
    }
  }
  const listedPaths = new Set(folders.flatMap(({ path, listed }) => (typeof listed === 'string' ? [] : path)))
  for (const entry of declared.values()) {
    if (items.has(entry.path)) continue
    const item = add(entry)
    if (entry.catalog && listedPaths.has(folderOf(entry.catalog, entry.kind))) setItemHistory(item, undefined)
    else fillFromCache(item, changed, false)
  }
  for (const entry of shared.values())
    if (!items.has(entry.path) && !isIn(listedPaths, entry)) fillFromCache(add(entry), changed, false)
  return [...items.values()]
}

function isIn(folders: ReadonlySet<string>, { id, path }: Entry): boolean {
  return folders.has(path.slice(0, -id.length - 1))
}

/**
 * Returns the entries that are shared with the user's projects, keyed by path. Includes an entry only if the user
 * cannot see the project that owns it.
 */
function sharedEntries({ catalogs, indexes }: Item['sources']): Map<string, Entry> {
  const open = new Set(catalogs.map(({ project }) => project))
  const entries = [...indexes.values()].flatMap(({ catalog, index }) =>
    catalog === undefined || typeof index === 'string'
      ? []
      : [...index.shared.values()]
          .filter(({ sharedBy }) => !open.has(sharedBy))
          .map(({ kind, id, path, sharedBy }) => ({ ...entryIn(catalog, kind, id), path, sharedBy })),
  )
  return new Map(entries.map((entry) => [entry.path, entry]))
}

/**
 * A fallback for a folder that cannot be listed. Collects the folder's entries from the indexes, the change lists and
 * the writes made in this tab.
 */
function knownIn({ kind, catalog, path }: Folder, indexes: Indexes, written: readonly Entry[]): Entry[] {
  const named = [...indexes.values()].flatMap(({ index, changed }) => [
    ...(typeof index === 'string' ? [] : index.rows.values()),
    ...changed,
  ])
  return [...named, ...written].flatMap((one) =>
    one.path.startsWith(`${path}/`) ? entryIn(catalog, kind, nameOf(one)) : [],
  )
}

/** Finds the item's row in the indexes. For an undeclared entry in a common folder, also finds the entry's project. */
function attachIndexData(item: Item, history: History | undefined, isIndexed = false): void {
  const { entry } = item
  const { catalogs, indexes } = item.sources
  if (!entry.declared && entry.sharedBy === undefined && !hasOwnFolder(catalogs[0], entry.kind))
    item.entry = { ...entry, catalog: projectOf(catalogs, entry.id, history) }
  // An undeclared entry may belong to the team, or it may be a copy of another team's shared entry. The index cannot
  // tell these apart, so use the entry's metadata from Vault.
  if (!entry.declared && catalogs[0].teams === 'apart' && history && !isIndexed) {
    const owner = ownerOfCopy(entry, history)
    const isOwn =
      owner === undefined && entry.catalog && entry.path.startsWith(`${folderOf(entry.catalog, entry.kind)}/`)
    const isListedElsewhere = catalogs.some(({ vaultName }) => vaultName === owner)
    const sharedBy = owner === undefined ? entry.sharedBy : projectNamed(owner)
    item.entry = { ...entry, sharedBy: isOwn || isListedElsewhere ? undefined : sharedBy }
  }
  item.indexed = indexedIn(indexes, item.entry)
}

/** Fills in an item's version from the index or from an earlier request, whichever has the more recent information. */
function fillFromCache(item: Item, changed: ReadonlySet<string>, isListed: boolean): void {
  attachIndexData(item, undefined)
  const { env, entry, indexed } = item
  const published =
    indexed?.row && !changed.has(entry.path) ? { history: indexedHistory(env, indexed), at: indexed.at } : undefined
  const earlier = memoryOf(env).histories.get(entry.path)
  const known = earlier && earlier.at > (indexed?.at ?? 0) ? earlier : published
  // Ignore a cached "does not exist" result if the entry now appears in the folder listing.
  if (known === undefined || (isListed && known.history === undefined)) return
  setItemHistory(item, known.history, known === published)
  item.asOf = Math.min(known.at, item.asOf ?? Infinity)
  if (known === earlier) compareWithIndex(item)
}

/**
 * Compares an item's history from Vault with the index, and records whether the index is out of date. The history must
 * have been read after the index was published.
 */
function compareWithIndex(item: Item): void {
  const { env, entry, history, indexed, copies = NO_COPIES } = item
  const published = indexed?.row && indexedHistory(env, indexed)
  const isSame = (['number', 'at', 'state'] as const).every((key) => published?.[key] === history?.[key])
  setOutdated(env, entry.path, indexed?.row !== undefined && (!isSame || copyIssue(item, copies) !== undefined))
}

function indexedHistory(env: string, { row, project = '' }: Indexed): History | undefined {
  const newest = row?.newest
  if (newest === undefined) return undefined
  const version = versionOf(env, newest)
  const marks = { [PROJECT]: project, [WRITTEN_VERSION]: newest.isMarked ? String(newest.version) : '' }
  return { ...version, versions: [version], marks }
}

function setItemHistory(item: Item, history: History | undefined, isIndexed = false): void {
  attachIndexData(item, history, isIndexed)
  const { env, entry, indexed } = item
  const published = indexedVersion(indexed?.row, history)?.loss
  const checked = memoryOf(env).formats.get(entry.path)
  const isChecked = checked !== undefined && checked.number === history?.number && checked.at === history.at
  const needsCheck = history?.state === 'there' && entry.kind !== 'secret' && !isWrittenByPlenum(history)
  item.history = history
  item.asOf = undefined
  item.loss = published === undefined && isChecked ? checked.loss : (published ?? undefined)
  item.lacks = needsCheck && published === undefined && !isChecked && isOriginal(item) ? 'names' : undefined
  if (history?.state === 'there') fillCopiesFromCache(item, history)
}

/**
 * Handles the copies of a shared entry for which the folder listings gave no metadata. Falls back to an earlier
 * response or the index. If neither covers a copy, sets `item.lacks`, so that the copies are fetched later.
 */
function fillCopiesFromCache(item: Item, history: History): void {
  const { env, entry, indexed } = item
  for (const path of entry.declared?.copies ?? []) {
    if (item.copies?.has(path)) continue
    const earlier = memoryOf(env).histories.get(path)
    const isRecent = earlier !== undefined && earlier.at > Math.max(history.at, indexed?.at ?? 0)
    const at = isRecent ? earlier.at : publishedStale(indexed, history) && indexed?.at
    if (isRecent) item.copies = new Map(item.copies).set(path, earlier.history)
    if (at === undefined) item.lacks ??= 'copies'
    else item.asOf = Math.min(at, item.asOf ?? Infinity)
  }
}

/**
 * Returns the items to fetch individually from Vault, most urgent first.
 *
 * If a project has no index, only changed entries and copies of shared entries are fetched. The copies must be fetched,
 * or the list would mistake them for separate entries.
 */
function dueChecks(items: readonly Item[], changed: ReadonlySet<string>, catalogs: Catalogs): Item[] {
  const copies = new Set(catalogs.flatMap(({ entries }) => entries.flatMap((entry) => entry.copies ?? [])))
  const urgency = (item: Item): number => {
    const { lacks, asOf, indexed, entry } = item
    if (!isUnconfirmed(item)) return 0
    if (changed.has(entry.path)) return lacks === 'history' ? 5 : 3
    if (lacks === 'history' && (copies.has(entry.path) || entry.declared?.isUnapplied)) return 4
    if (indexed === undefined) return 0
    if (lacks === 'history') return 4
    return asOf !== undefined && attentionTo(item) ? 2 : Number(lacks !== undefined)
  }
  return items
    .map((item) => ({ item, rank: urgency(item) }))
    .filter(({ rank }) => rank > 0)
    .sort((a, b) => b.rank - a.rank)
    .slice(0, MAX_CHECKS)
    .map(({ item }) => item)
}

/** Returns whether `complete` has anything to fetch for this item. */
export function isUnconfirmed(item: Item): boolean {
  return isIncomplete(item) || item.asOf !== undefined
}
export function isOriginal({ entry, history }: Item): boolean {
  return entry.declared !== undefined || history === undefined || !isCopy(history.marks)
}

export function isIncomplete({ lacks }: Item): boolean {
  return lacks !== undefined && lacks !== 'right'
}

export function isAwaitingApply({ lacks, entry }: Item): boolean {
  return lacks === 'right' && entry.declared?.isUnapplied === true
}

/**
 * Returns an item's problem. Undefined means either that there is no problem or that the item was not checked. Use
 * `item.lacks` and `item.asOf` to tell which.
 */
export function attentionTo(item: Item): Attention | undefined {
  const { env, entry, history, loss, lacks, indexed, copies = NO_COPIES, sources } = item
  if (isAwaitingApply(item)) return unappliedIssue(env)
  if (lacks === 'history' || lacks === 'right') return undefined
  const sharer = history?.state === 'there' ? knownSharer(entry, sources.catalogs, sources.indexes) : undefined
  if (sharer !== undefined) return hidingIssue(env, entry, sharer)
  if (entry.declared || !indexed?.row?.isNeeded || history === undefined || history.state === 'there')
    return attentionOf(env, entry, history, loss) ?? copyIssue(item, copies)
  return {
    tone: 'warn',
    label: history.state,
    text: `Deleted in ${env}, but used by ${usersText(dagUsage(indexed.row), 3)}.`,
  }
}

/** Fetches an item's missing data from Vault. Also refreshes any data that came from the index or the cache. */
export async function complete(item: Item): Promise<void> {
  const { env, entry } = item
  try {
    const isOld = item.lacks === 'history' || item.asOf !== undefined
    const current = isOld ? await readHistory(env, entry.path) : item.history
    // Read the shared entry first and its copies second. Writes use the same order.
    if (current?.state === 'there' && entry.declared?.copies?.length)
      item.copies = await readCopies(env, entry.declared.copies)
    setItemHistory(item, current)
    if (isOld) compareWithIndex(item)
    const { history } = item
    if (item.lacks !== 'names' || history === undefined) return
    const names = await readNames(env, entry.path, history).catch(expecting('absent'))
    item.lacks = undefined
    // The version was deleted in the meantime.
    if (names === undefined) return
    item.loss ??= unusableReasonFromNames(entry, names)
    memoryOf(env).formats.set(entry.path, { number: history.number, at: history.at, loss: item.loss })
  } catch (error) {
    if (!isRequestFailure(error, 'denied', 'refused')) throw error
    item.lacks = 'right'
    item.asOf = undefined
  }
}
