/**
 * Lets read-only commands show an entry that another team shares.
 *
 * With `teams: apart`, a team may not read another team's entries. It gets a copy of each shared entry instead.
 * Read-only commands use that copy, just as the team's DAGs do. The resulting `Entry` has the copy's path and versions,
 * and must never be written to.
 */
import {
  type DeclaredEntry,
  lookupFoldersOf,
  type Hub,
  isCopy,
  projectNamed,
  readerOfProject,
} from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { locateInHub, unlessDenied } from '../apply/index.ts'
import { declaredEntry, type Entry, isLive } from './entry.ts'
import type { Reading } from './refusals.ts'
import { sharedEntries } from '../../hub/entry-groups.ts'

/**
 * Searches the copies of a shared entry for one that the token may see. Returns undefined if there is none.
 * @throws {VaultError}
 */
export async function visibleCopy(
  { hub, client, signal }: Reading,
  declared: DeclaredEntry,
): Promise<Entry | undefined> {
  let absent: Entry | undefined
  for (const path of hub.teams === 'apart' ? (declared.copies ?? []) : []) {
    const stored = await unlessDenied(() => readSecretVersions(client, hub.vault.mount, path, signal))
    if (stored === 'hidden') continue
    const copy = { ...declaredEntry(declared, stored), path }
    if (!isLive(stored)) absent ??= copy
    else if (isCopy(stored?.customMetadata ?? {})) return copy
  }
  return absent
}

/**
 * Returns the project whose tasks read from `path`. For a copy of a shared entry, this is the receiving project.
 * Returns undefined if `path` is in the folder that all teams read.
 */
export function projectReading(hub: Hub, { project, path, declared }: Entry): string | undefined {
  if (declared === undefined || declared.path === path) return project
  return projectNamed(hub, locateInHub(hub, path)?.team)
}

export function isSharedWith({ project: owner, sharedWith = [] }: DeclaredEntry, project: string): boolean {
  return owner !== project && (sharedWith === 'all' || sharedWith.includes(project))
}

/**
 * Returns the entries that other projects share with `project`, without their versions. Each `path` is where the tasks
 * of `project` read the entry.
 */
export function entriesSharedWith(hub: Hub, project: string): Entry[] {
  return sharedEntries(hub.entries).flatMap((declared) => {
    if (declared.kind === 'secret' || !isSharedWith(declared, project)) return []
    const folders = hub.teams === 'apart' ? lookupFoldersOf(hub, readerOfProject(hub, project), declared.kind) : []
    const copy = declared.copies?.find((path) => folders.some((folder) => path === `${folder}/${declared.id}`))
    return { ...declaredEntry(declared, undefined), path: copy ?? declared.path }
  })
}
