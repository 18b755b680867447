/** Splits a hub's entries into pages, so that a command that needs one entry loads only one page. Pure. */
import { derived } from '../base/collections/derived.ts'
import { ENV_PREFIX, findEnvVars, type ListedEnvVar, splitEnvVarName } from './env-var-name.ts'
import type { DeclaredEntry, Hub } from './hub.ts'

const PAGE_SIZE = 250

type Entries = readonly DeclaredEntry[]
type Paged = Pick<Hub, 'entries'>

export interface PagedHub extends Omit<Hub, 'entries'> {
  /** For each page, the hashes of its entries' keys. */
  readonly keys: readonly Uint32Array[]
}

const pagesWithKey = new WeakMap<Paged, (key: string) => Entries[]>()

/** The properties that commands look for in all entries, although few entries have them. */
const TRAITS = ['envVars', 'isCaseInsensitive'] as const

const byTrait = derived((page: Entries) => new Map(TRAITS.map((trait) => [trait, page.filter((one) => one[trait])])))

function keysOf(entry: DeclaredEntry): string[] {
  const { id, envVars = [] } = entry
  return [id, ...envVars.map(({ name }) => ENV_PREFIX + name), ...TRAITS.filter((trait) => entry[trait])]
}

function pagesWith(hub: Paged, key: string): Entries[] {
  return pagesWithKey.get(hub)?.(key) ?? [hub.entries]
}

/** Returns the entries of any kind that have this ID. */
export function entriesWithId(hub: Paged, id: string): DeclaredEntry[] {
  return pagesWith(hub, id).flatMap((page) => page.filter((one) => one.id === id))
}

/** Like `findEnvVars`, for a whole hub. */
export function envVarsNamed(hub: Paged, name: string): ListedEnvVar<DeclaredEntry>[] {
  return pagesWith(hub, ENV_PREFIX + splitEnvVarName(name).name).flatMap((page) => findEnvVars(page, name))
}

/** Returns the shortest name that means only this variable, for a suggested command line. */
export function envVarName(hub: Paged, { name, entry }: Pick<ListedEnvVar<DeclaredEntry>, 'name' | 'entry'>): string {
  const unique = envVarsNamed(hub, name).length > 1 ? `${entry.project}/${name}` : name
  return entriesWithId(hub, unique).length > 0 ? ENV_PREFIX + unique : unique
}

export function entriesWith(hub: Paged, trait: (typeof TRAITS)[number]): DeclaredEntry[] {
  return pagesWith(hub, trait).flatMap((page) => byTrait(page).get(trait) ?? [])
}

/** Like `{ ...hub, ...settings }`, which would load every page. */
export function withSettings(hub: Hub, settings: Partial<Omit<Hub, 'entries'>>): Hub {
  const copy: Hub = Object.create(Object.prototype, Object.getOwnPropertyDescriptors(hub))
  pagesWithKey.set(copy, (key) => pagesWith(hub, key))
  return Object.assign(copy, settings)
}

export function withoutEntries(hub: Hub): PagedHub {
  const { entries: _, ...rest } = hub
  return { ...rest, keys: pagesOf(hub).map((page) => Uint32Array.from(page.flatMap(keysOf), hashOf)) }
}

export function pagesOf({ entries }: Hub): Entries[] {
  const length = Math.ceil(entries.length / PAGE_SIZE)
  return Array.from({ length }, (_, page) => entries.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE))
}

/** Returns a complete hub that loads each page when it is first needed. */
export function hubOfPages({ keys, ...rest }: PagedHub, load: (page: number) => Entries): Hub {
  const pages: Entries[] = []
  const pageAt = (page: number): Entries => (pages[page] ??= load(page))
  let all: Entries | undefined
  const hub = {
    ...rest,
    get entries(): Entries {
      return (all ??= keys.flatMap((_, page) => pageAt(page)))
    },
  }
  // Some callers ask for the same trait once for each ID, and a search takes time in proportion to the hub.
  const searched = new Map<number, Entries[]>()
  pagesWithKey.set(hub, (key) => {
    const hash = hashOf(key)
    const found = searched.get(hash) ?? keys.flatMap((hashes, page) => (hashes.includes(hash) ? [pageAt(page)] : []))
    searched.set(hash, found)
    return found
  })
  return hub
}

/** FNV-1a. A collision only loads one more page. */
function hashOf(key: string): number {
  let hash = 0x81_1c_9d_c5
  for (let at = 0; at < key.length; at += 1) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01_00_01_93)
  return hash >>> 0
}
