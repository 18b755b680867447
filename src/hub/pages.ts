/** Splits a hub's entries into pages, so that a command that needs one entry loads only one page. Pure. */
import type { DeclaredEntry, Hub } from './hub.ts'

const PAGE_SIZE = 250

type Entries = readonly DeclaredEntry[]

export interface PagedHub extends Omit<Hub, 'entries'> {
  /** A hash of each entry's ID, in the order of the entries. */
  readonly ids: Uint32Array
}

const candidatesIn = new WeakMap<Hub, (id: string) => Entries>()

/** Returns the entries of any kind that have this ID. */
export function entriesWithId(hub: Hub, id: string): DeclaredEntry[] {
  return (candidatesIn.get(hub)?.(id) ?? hub.entries).filter((one) => one.id === id)
}

export function withoutEntries({ entries, ...rest }: Hub): PagedHub {
  return { ...rest, ids: Uint32Array.from(entries, ({ id }) => hashOf(id)) }
}

export function pagesOf({ entries }: Hub): Entries[] {
  return pageNumbers(entries.length).map((page) => entries.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE))
}

/** Returns a complete hub that loads each page when it is first needed. */
export function hubOfPages({ ids, ...rest }: PagedHub, load: (page: number) => Entries): Hub {
  const pages: Entries[] = []
  const pageAt = (page: number): Entries => (pages[page] ??= load(page))
  let all: Entries | undefined
  const hub = {
    ...rest,
    get entries(): Entries {
      return (all ??= pageNumbers(ids.length).flatMap(pageAt))
    },
  }
  candidatesIn.set(hub, (id) => {
    const hash = hashOf(id)
    const found = new Set<number>()
    for (let at = ids.indexOf(hash); at !== -1; at = ids.indexOf(hash, at + 1)) found.add(Math.floor(at / PAGE_SIZE))
    return [...found].flatMap(pageAt)
  })
  return hub
}

function pageNumbers(entries: number): number[] {
  return Array.from({ length: Math.ceil(entries / PAGE_SIZE) }, (_, page) => page)
}

/** FNV-1a. A collision only loads one more page. */
function hashOf(id: string): number {
  let hash = 0x81_1c_9d_c5
  for (let at = 0; at < id.length; at += 1) hash = Math.imul(hash ^ id.charCodeAt(at), 0x01_00_01_93)
  return hash >>> 0
}
