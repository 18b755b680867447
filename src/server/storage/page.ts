/** Pagination and ordered recursive listing, built on `Storage.list`. Folders are listed only as they are needed. */
import { compareKeys } from './storage.ts'

/**
 * A page of at most `limit` names that sort after `after`. `after` does not have to be an existing name. A limit of 0
 * means no limit.
 */
export interface Page {
  readonly after: string
  readonly limit: number
}

/** Lists the names directly under a folder, in the order of `Storage.list`. */
type List = (folder: string) => readonly string[]
/** An asynchronous `List`, such as `listInSlices`. */
type AsyncList = (folder: string) => Promise<readonly string[]>

/** Returns one page of a sorted list of names. */
export function pageOf(names: readonly string[], { after, limit }: Page): string[] {
  const rest = after === '' ? [...names] : names.filter((name) => compareKeys(name, after) > 0)
  return limit > 0 ? rest.slice(0, limit) : rest
}

/** Returns one page of all keys under a folder, relative to the folder and in byte order. */
export async function scanPage(list: AsyncList, folder: string, { after, limit }: Page): Promise<string[]> {
  const keys: string[] = []
  for await (const key of keysInSlices(list, folder, after)) {
    keys.push(key)
    if (keys.length === limit) break
  }
  return keys
}

/**
 * Yields the keys under a folder in byte order, starting after the key `after`. Keys are relative to the folder. A
 * subfolder is listed only when its keys are needed.
 */
export async function* keysInSlices(list: AsyncList, folder = '', after = '', within = ''): AsyncGenerator<string> {
  for (const name of await list(folder + within)) {
    const key = within + name
    const isBehind = compareKeys(key, after) > 0
    if (!name.endsWith('/')) {
      if (isBehind) yield key
    } else if (isBehind || after.startsWith(key)) {
      yield* keysInSlices(list, folder, after, key)
    }
  }
}

/** Synchronously yields all keys in byte order. Use it only for small trees. */
export function* keysBelow(list: List, within = ''): Generator<string> {
  for (const name of list(within)) {
    if (name.endsWith('/')) yield* keysBelow(list, within + name)
    else yield within + name
  }
}
