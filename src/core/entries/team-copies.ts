/**
 * With `teams: apart`, a team may not see the original of an entry that is shared with it. Commands that only read use
 * the team's copy instead, as its DAGs do. Such an entry has the path and the versions of the copy, so never write to it.
 */
import {
  type DeclaredEntry,
  foldersAsked,
  type Hub,
  isCopy,
  projectNamed,
  readerOfProject,
  teamFolders,
} from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { locate, placesOf, unlessDenied } from '../apply/index.ts'
import { declaredEntry, type Entry, isLive } from './entry.ts'
import type { Reading } from './refusals.ts'

/** Undefined if the login may see no copy. @throws {VaultError} */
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

/** The project whose tasks read the entry at this path. Undefined for the folder that all teams read. */
export function projectReading(hub: Hub, { project, path, declared }: Entry): string | undefined {
  if (declared === undefined || declared.path === path) return project
  return projectNamed(hub, locate(placesOf(hub, teamFolders(hub)), path)?.team)
}

export function isSharedWith({ project: owner, sharedWith = [] }: DeclaredEntry, project: string): boolean {
  return owner !== project && (sharedWith === 'all' || sharedWith.includes(project))
}

/** What other projects share with this one, at the paths that its tasks read. The versions are not read. */
export function entriesSharedWith(hub: Hub, project: string): Entry[] {
  return hub.entries.flatMap((declared) => {
    if (declared.kind === 'secret' || !isSharedWith(declared, project)) return []
    const folders = hub.teams === 'apart' ? foldersAsked(hub, readerOfProject(hub, project), declared.kind) : []
    const copy = declared.copies?.find((path) => folders.some((folder) => path === `${folder}/${declared.id}`))
    return { ...declaredEntry(declared, undefined), path: copy ?? declared.path }
  })
}
