/**
 * The folders below the KV mount in which connections, variables and secrets are, and the way back from a path to its
 * entry.
 */
import { type Hub, OBJECT_KINDS, objectFolder } from '../../hub/index.ts'
import type { EntryKind } from '../plan/index.ts'

export interface EntryFolder {
  readonly kind: EntryKind
  /** Below the mount, without a slash at the end. */
  readonly folder: string
  /** The name of the folder, if it is a team's. */
  readonly team?: string | undefined
}

export interface Located extends Pick<EntryFolder, 'team'> {
  readonly kind: EntryKind
  /** conn_id, variable key, or `<project>/<name>`. */
  readonly id: string
}

/** `teams` are the names of team folders. They are no part of the ids in them. */
export function placesOf({ vault }: Hub, teams: readonly string[] = []): readonly EntryFolder[] {
  return [
    { kind: 'connection', folder: vault.connections },
    { kind: 'variable', folder: vault.variables },
    { kind: 'secret', folder: vault.projects },
    ...teams.flatMap((team) => OBJECT_KINDS.map((kind) => ({ kind, team, folder: objectFolder(vault, kind, team) }))),
  ]
}

/**
 * Finds the kind and id of the entry at a path. The longest folder that fits decides, as one may be inside another.
 * Undefined outside of all of them.
 */
export function locate(places: readonly EntryFolder[], path: string): Located | undefined {
  const inside = places.filter(({ folder }) => path.startsWith(`${folder}/`))
  const place = inside.sort((a, b) => b.folder.length - a.folder.length)[0]
  return place === undefined
    ? undefined
    : { kind: place.kind, team: place.team, id: path.slice(place.folder.length + 1) }
}
