/**
 * Helpers that split long scans of the store into slices, yielding to the event loop so that other requests can run.
 *
 * Invariant: no helper blocks for more than a few milliseconds at a time, regardless of the amount of data.
 */
import { setImmediate as turn } from 'node:timers/promises'
import { compareKeys, sortKeys, type Storage } from './storage.ts'

/** How many items to read and decrypt before yielding to the event loop. That many items take 1 to 2 ms. */
const SLICE = 100
/** How many names to list before yielding to the event loop. Listing does not read the values. */
const NAMES = 250
/** The slice size for sorting. */
const RUN = 2000

export async function* inSlices<T>(items: Iterable<T> | AsyncIterable<T>): AsyncGenerator<T> {
  let index = 0
  for await (const item of items) {
    index += 1
    if (index % SLICE === 0) await turn()
    yield item
  }
}

/** Yields the names directly under a prefix, in the order of `Storage.pieces`. */
export async function* namesInSlices(storage: Storage, prefix: string): AsyncGenerator<string> {
  for (const piece of storage.pieces(prefix, SLICE)) {
    yield* piece
    await turn()
  }
}

/** Like `Storage.list`, except that names added or removed during the listing may or may not be included. */
export async function listInSlices(storage: Storage, prefix: string): Promise<string[]> {
  const names: string[] = []
  for (const piece of storage.pieces(prefix, NAMES)) {
    names.push(...piece)
    // Most lists are short and finish without yielding to the event loop.
    if (piece.length === NAMES) await turn()
  }
  const sorted = await sortInSlices(names)
  // A name that was removed and re-added during the listing may appear twice.
  return sorted.filter((name, index) => name !== sorted[index - 1])
}

/**
 * Sorts like `sortKeys`, but yields to the event loop for long lists. Use the returned array, because `keys` is not
 * always sorted in place.
 */
export async function sortInSlices(keys: string[]): Promise<string[]> {
  if (keys.length <= RUN) return sortKeys(keys)
  let runs: string[][] = []
  for (let at = 0; at < keys.length; at += RUN) {
    runs.push(sortKeys(keys.slice(at, at + RUN)))
    await turn()
  }
  while (runs.length > 1) {
    const longer: string[][] = []
    for (let at = 0; at < runs.length; at += 2) longer.push(await merged(runs[at] ?? [], runs[at + 1] ?? []))
    runs = longer
  }
  return runs[0] ?? []
}

async function merged(left: readonly string[], right: readonly string[]): Promise<string[]> {
  const out: string[] = []
  for (let a = 0, b = 0; a < left.length || b < right.length;) {
    const [one, other] = [left[a], right[b]]
    if (other === undefined || (one !== undefined && compareKeys(one, other) <= 0)) {
      out.push(one ?? '')
      a += 1
    } else {
      out.push(other)
      b += 1
    }
    if (out.length % RUN === 0) await turn()
  }
  return out
}
