/**
 * Lists the folders under the KV mount that contain connections, variables and secrets, and maps a path back to its
 * entry.
 */
import { type Hub, OBJECT_KINDS, objectFolder } from '../../hub/index.ts'
import type { EntryKind } from '../plan/index.ts'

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
 * Returns the hub's entry folders. `teams` lists the team folder names, which are not part of the ids of the entries in
 * them.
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
  const inside = places.filter(({ folder }) => path.startsWith(`${folder}/`))
  const place = inside.sort((a, b) => b.folder.length - a.folder.length)[0]
  return place === undefined
    ? undefined
    : { kind: place.kind, team: place.team, id: path.slice(place.folder.length + 1) }
}
