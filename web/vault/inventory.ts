/**
 * All entries of one environment: those that are declared, and those in the folders that the person may list. Where the
 * server has no `detailed-metadata`, versions are asked for later, item by item.
 */
import { mapBounded } from '../../src/base/concurrency/index.ts'
import type { Catalog } from '../../src/hub/catalog-format.ts'
import { SHARED } from '../../src/hub/layout.ts'
import { isCopy } from '../../src/hub/marks.ts'
import {
  type Catalogs,
  declaredEntries,
  type Entry,
  entryIn,
  folderOf,
  hasOwnFolder,
  type History,
  isWrittenByPlenum,
  KINDS,
  projectOf,
} from '../model/entry.ts'
import { lossByNames } from '../model/fields.ts'
import { AT_ONCE, historyOf, kv, type Metadata, readHistory, readNames } from './kv.ts'
import { readCatalogs } from './read-catalogs.ts'
import { expecting, isRefusal } from './request.ts'
import { ask, list, ownRights } from './session.ts'

export interface Item {
  readonly env: string
  entry: Entry
  /** What `complete` has still to ask for, or that the person may not know. */
  lacks: 'history' | 'names' | 'right' | undefined
  history?: History | undefined
  loss?: string | undefined
}

export interface Inventory {
  readonly catalogs: Catalogs
  /** Those of the projects in which the person may add entries. */
  readonly writable: readonly Catalog[]
  readonly items: readonly Item[]
  /** False if a folder may not be listed, so that undeclared entries in it are unknown. */
  readonly isWhole: boolean
  /** The folders whose listing was refused for another reason than a missing permission. */
  readonly unlisted: readonly string[]
}

/** What this tab has added. It is listed even for those who may not list its folder. */
export const added: Pick<Item, 'env' | 'entry'>[] = []

type Listed = readonly [name: string, metadata: Metadata | undefined]

async function listFolder(env: string, folder: string, skipped: readonly string[] = []): Promise<Listed[]> {
  const detailed = await ask<{ keys?: string[]; key_info?: Record<string, Metadata> }>(
    env,
    'LIST',
    kv('detailed-metadata', folder),
  ).catch(expecting('absent', 'denied', 'refused'))
  const found: Listed[] = []
  for (const key of detailed?.keys ?? (await list(env, kv('metadata', folder)))) {
    if (!key.endsWith('/')) found.push([key, detailed?.key_info?.[key]])
    else if (!skipped.includes(key.slice(0, -1))) {
      for (const [name, metadata] of await listFolder(env, `${folder}/${key.slice(0, -1)}`))
        found.push([key + name, metadata])
    }
  }
  return found
}

/** A project is judged by a name that no policy singles out. */
async function writableOf(env: string, catalogs: Catalogs): Promise<Catalog[]> {
  const pathsOf = (catalog: Catalog) =>
    KINDS.map((kind) => kv('data', `${folderOf(catalog, kind)}/${catalog.newIds ?? ''}~`))
  const may = await ownRights(env, [...new Set(catalogs.flatMap(pathsOf))])
  return catalogs.filter((catalog) => pathsOf(catalog).some((path) => may('create', path)))
}

export async function readInventory(env: string): Promise<Inventory> {
  const catalogs = await readCatalogs(env)
  const own = added.filter(
    (one) => one.env === env && catalogs.some(({ project }) => project === one.entry.catalog?.project),
  )
  const items = new Map(
    [...own.map(({ entry }) => entry), ...declaredEntries(catalogs)].map((entry): [string, Item] => [
      entry.path,
      { env, entry, lacks: 'history' },
    ]),
  )
  const folders = KINDS.flatMap((kind) =>
    (hasOwnFolder(catalogs[0], kind) ? catalogs : [catalogs[0]]).map((catalog) => ({ kind, catalog })),
  )
  const unlisted: string[] = []
  const areListed = await mapBounded(folders, AT_ONCE, async ({ kind, catalog }) => {
    const ofCopies =
      catalog.teams === 'moving' && kind !== 'secret' ? [SHARED, ...catalogs.map(({ vaultName }) => vaultName)] : []
    const folder = folderOf(catalog, kind)
    // A team can make a name that no request may have. That must not cost the other folders.
    const listed = await listFolder(env, folder, ofCopies).catch((error: unknown) => {
      if (isRefusal(error, 'refused')) unlisted.push(folder)
      return expecting('denied', 'refused')(error)
    })
    for (const [name, metadata] of listed ?? []) {
      const item = items.get(`${folder}/${name}`) ?? { env, entry: entryIn(catalog, kind, name), lacks: 'history' }
      items.set(item.entry.path, item)
      learn(catalogs, item, historyOf(metadata))
      if (metadata === undefined) item.lacks = 'history'
    }
    return listed !== undefined
  })
  // HashiCorp Vault lists no metadata. Without it, each copy would be shown and counted as an undeclared entry.
  const copies = declaredEntries(catalogs).flatMap(({ declared }) => declared?.copies ?? [])
  const unknown = copies.flatMap((path) => items.get(path) ?? []).filter(({ lacks }) => lacks === 'history')
  await mapBounded(unknown, AT_ONCE, complete)
  const writable = await writableOf(env, catalogs)
  return { catalogs, writable, items: [...items.values()], isWhole: areListed.every(Boolean), unlisted }
}

function learn(catalogs: Catalogs, item: Item, history: History | undefined): void {
  const { entry } = item
  item.history = history
  item.lacks =
    history?.state === 'there' && entry.kind !== 'secret' && !isWrittenByPlenum(history) ? 'names' : undefined
  if (!entry.declared && !hasOwnFolder(catalogs[0], entry.kind))
    item.entry = { ...entry, catalog: projectOf(catalogs, entry.id, history) }
}

export function isOriginal({ entry, history }: Item): boolean {
  return entry.declared !== undefined || history === undefined || !isCopy(history.marks)
}

export function isIncomplete({ lacks }: Item): boolean {
  return lacks === 'history' || lacks === 'names'
}

export async function complete(item: Item): Promise<void> {
  const { env, entry } = item
  try {
    if (item.lacks === 'history') learn(await readCatalogs(env), item, await readHistory(env, entry.path))
    const names =
      item.lacks === 'names' ? await readNames(env, entry.path, item.history).catch(expecting('absent')) : undefined
    if (names) item.loss = lossByNames(entry, names)
    item.lacks = undefined
  } catch (error) {
    if (!isRefusal(error, 'denied', 'refused')) throw error
    item.lacks = 'right'
  }
}
