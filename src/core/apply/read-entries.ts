/**
 * Reads the entries in the hub's folders for connections, variables and service secrets. Also reads the targets of
 * `vault` references anywhere in the mount.
 *
 * The folders are listed first, and only existing entries are requested. A first apply of 10,000 entries therefore
 * reads almost nothing.
 *
 * A single-project run reads that project's entries. It also reads the metadata of undeclared entries to find their
 * owners. It never reads other projects' entries, although it sees their names in folder listings unless the hub uses
 * `teams: apart`.
 */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { foldersOfProject } from '../../hub/index.ts'
import { type Actual, type ActualSettings, type Address, addressOf, type DesiredEntry, isEntry } from '../plan/index.ts'
import { listAllSecrets, type VaultClient } from '../../vault/index.ts'
import { EntryReader, projectIn } from './entry-reader.ts'
import { EntryOwners } from './entry-owners.ts'
import type { Hidden } from './unreadable.ts'
import { locate, entryFoldersOf } from './locate.ts'
import type { ReadActualOptions } from './read-options.ts'
import { storedAddress, withRenames } from './read-renames.ts'
import { SourceTracker } from './sourced-fields.ts'

/** Reads the actual state of the entries. `teams` lists the team folder names, including those of removed teams. */
export async function readEntries(
  client: VaultClient,
  hidden: Hidden,
  { teams, policies }: { readonly teams: readonly string[]; readonly policies: readonly ActualSettings[] },
  options: ReadActualOptions,
): Promise<Actual[]> {
  const { desired, hub, key, concurrency, onProgress } = options
  const places = entryFoldersOf(hub, teams)
  const entries = desired.filter(isEntry)
  const byPath = new Map(entries.flatMap((entry) => [entry.path, ...(entry.copies ?? [])].map((path) => [path, entry])))
  const byAddress = new Map<Address | undefined, DesiredEntry>(entries.map((entry) => [entry.address, entry]))
  const addressAt = (path: string): Address | undefined => {
    const located = locate(places, path)
    return located && addressOf(located.kind, located.id)
  }
  const sources = new SourceTracker(entries, places, key)
  const project = projectIn(options)
  const folders =
    project === undefined ? entryFoldersOf(hub).map(({ folder }) => folder) : foldersOfProject(hub, project)
  const listed = await listPaths(client, folders, [...byPath.keys()], hidden, options)
  const outside = [...byPath.keys()].filter((path) => !folders.some((folder) => path.startsWith(`${folder}/`)))
  const ofOthers = new Set<Address | undefined>(
    hub.entries.flatMap(({ kind, id, formerIds = [], project: owner }) =>
      (project ?? owner) === owner
        ? []
        : [addressOf(kind, id), ...formerIds.map((one) => storedAddress(hub, kind, one))],
    ),
  )
  const keepers = new EntryOwners(client, policies, options)
  const reader = new EntryReader(client, { ...options, places, sources, keepers, hasTeams: teams.length > 0 })
  const reads = [...new Set([...listed, ...outside, ...sources.paths])].flatMap((path) => {
    const entry = byPath.get(path) ?? byAddress.get(addressAt(path))
    if (entry !== undefined) return [() => reader.declared(entry, path)]
    const isStranger = listed.has(path) && !ofOthers.has(addressAt(path))
    const isWanted = sources.has(path) || (options.undeclared !== 'ignored' && isStranger)
    return isWanted ? [() => reader.undeclared(path, isStranger)] : []
  })
  let done = 0
  const read = await mapBounded(reads, concurrency, async (one) => {
    const found = await one()
    done += 1
    onProgress?.(done, reads.length)
    return found
  })
  const found = read.filter((entry) => entry !== undefined)
  const context = { client, reader, keepers, policies, paths: groupBy([...listed], addressAt) }
  const all = options.undeclared === 'ignored' ? found : await withRenames(found, context, options)
  return [...all, ...sources.found()]
}

async function listPaths(
  client: VaultClient,
  folders: readonly string[],
  declared: readonly string[],
  hidden: Hidden,
  { hub, concurrency, signal }: ReadActualOptions,
): Promise<ReadonlySet<string>> {
  const paths = new Set<string>()
  for (const folder of folders) {
    const list = () => listAllSecrets(client, hub.vault.mount, folder, { concurrency, signal })
    const below = await hidden.look(`folder:${folder}`, list)
    // Even if listing the folder is denied, the token may be able to read the declared entries by path.
    const found =
      below === 'hidden'
        ? declared.filter((path) => path.startsWith(`${folder}/`))
        : below.map((path) => `${folder}/${path}`)
    for (const path of found) paths.add(path)
  }
  return paths
}
