/**
 * Lists the folders of the KV mount in which entries are stored. Also converts a Vault path to the entry's kind and id.
 */
import { type Hub, OBJECT_KINDS, objectFolder, teamFolders } from '../../hub/index.ts'
import type { EntryKind } from '../plan/index.ts'
import { derived } from '../../base/collections/derived.ts'

export interface EntryFolder {
  readonly kind: EntryKind
  /** The path under the mount, without a trailing slash. */
  readonly folder: string
  /** The team's folder name, if this is a team folder. */
  readonly team?: string | undefined
}

export interface Located extends Pick<EntryFolder, 'team'> {
  readonly kind: EntryKind
  /** conn_id, variable key, or `<project>/<name>`. */
  readonly id: string
}

/**
 * Returns the Vault folders that contain the hub's entries. `teams` lists the names of the team subfolders. A
 * subfolder's name is not part of an entry's id: `connections/trading/db` has the id `db`.
 */
export function entryFoldersOf({ vault }: Hub, teams: readonly string[] = []): readonly EntryFolder[] {
  return [
    { kind: 'connection', folder: vault.connections },
    { kind: 'variable', folder: vault.variables },
    { kind: 'secret', folder: vault.projects },
    ...teams.flatMap((team) => OBJECT_KINDS.map((kind) => ({ kind, team, folder: objectFolder(vault, kind, team) }))),
  ]
}

/**
 * Returns the kind and id of the entry at `path`, or undefined if the path is outside all folders. Folders may be
 * nested, so the longest match wins.
 */
export function locate(places: readonly EntryFolder[], path: string): Located | undefined {
  const byFolder = foldersByPath(places)
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    const place = byFolder.get(path.slice(0, end))
    if (place !== undefined) return { kind: place.kind, team: place.team, id: path.slice(end + 1) }
  }
  return undefined
}

const foldersByPath = derived(
  (places: readonly EntryFolder[]) => new Map(places.toReversed().map((place) => [place.folder, place])),
)

const allFoldersOf = derived((hub: Hub) => entryFoldersOf(hub, teamFolders(hub)))

/** Like `locate`, for the folders of the hub and of all its teams. */
export function locateInHub(hub: Hub, path: string): Located | undefined {
  return locate(allFoldersOf(hub), path)
}

/** Returns the project's folder that contains the entry, or undefined in a folder that all projects share. */
export function owningFolder({ kind, id, team }: Located): string | undefined {
  return kind === 'secret' ? id.split('/')[0] : team
}
