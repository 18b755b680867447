/**
 * The `Entry` type that the entry commands use. It combines an entry's declaration in plenum.yaml with its version
 * metadata in Vault.
 */
import { locateInHub } from '../apply/index.ts'
import {
  type DeclaredEntry,
  type Hub,
  isCopy,
  isMarkedFor,
  pathsOfObject,
  PROJECT,
  projectNamed,
  writtenVersion,
} from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { SecretVersions } from '../../vault/index.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import { owningFolder } from '../apply/locate.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { envNameOf } from '../../hub/env-var-entry.ts'

export type Kind = DeclaredEntry['kind']
export const KINDS: readonly Kind[] = ['connection', 'variable', 'secret']

export interface Entry extends Pick<DeclaredEntry, 'kind' | 'id' | 'path' | 'copies'> {
  readonly project: string | undefined
  readonly declared: DeclaredEntry | undefined
  readonly stored: SecretVersions | undefined
}

export function declaredEntry(declared: DeclaredEntry, stored: SecretVersions | undefined): Entry {
  const { kind, id, path, copies, project } = declared
  return { kind, id, path, copies, project, declared, stored }
}

/**
 * Returns the undeclared entry at `path` as a one-item list. Returns an empty list if the secret at `path` is a copy of
 * a shared entry.
 */
export function undeclaredEntry(hub: Hub, path: string, stored: SecretVersions): Entry[] {
  const located = locateInHub(hub, path)
  if (located === undefined || isCopy(stored.customMetadata) || stored.currentVersion === 0) return []
  const { kind, id } = located
  const project = projectNamed(hub, owningFolder(located) ?? stored.customMetadata[PROJECT])
  const entry = { kind, id, path, project, declared: undefined, stored }
  if (project === undefined) return [entry]
  if (kind === 'secret') return [{ ...entry, id: id.replace(/^[^/]+/, project) }]
  const usual = pathsOfObject(hub, kind, { id, project })
  return [usual.path === path ? { ...entry, ...usual } : entry]
}

/**
 * Returns a message if the entry's path in Vault differs from its path in plenum.yaml. The paths differ until `plenum
 * apply` moves the entry.
 */
export function notMoved(hub: Hub, entry: Entry, sameId: readonly Entry[]): string | undefined {
  if (entry.declared === undefined || isLive(entry.stored)) return undefined
  const original = sameId.find(({ stored }) => isLive(stored) && isMarkedFor(stored?.customMetadata ?? {}, hub.name))
  return original && `stored in Vault at ${visible(original.path)}, which is not the path that this plenum.yaml expects`
}

export const notMovedHint = (): string => `update your checkout, or run ${plenum('apply')} first`

export function isLive(stored: SecretVersions | undefined): boolean {
  const newest = stored?.versions.at(-1)
  return newest !== undefined && stateOf(newest) === 'kept'
}

/** Returns when `delete_version_after` will delete the newest version, in Unix ms. */
export function expiresAt(stored: SecretVersions | undefined): number | undefined {
  return isLive(stored) ? stored?.versions.at(-1)?.deletedAt : undefined
}

/** Whether Plenum wrote the newest version. */
export function isInSync(stored: SecretVersions | undefined): boolean {
  return stored !== undefined && writtenVersion(stored.customMetadata) === stored.currentVersion
}

export function versionOf({ stored }: Pick<Entry, 'stored'>): number {
  return stored?.currentVersion ?? 0
}

export function titleOf(entry: Pick<Entry, 'kind' | 'id'>): string {
  const variable = envNameOf(entry)
  return visible(variable === undefined ? `${entry.kind} ${entry.id}` : `environment variable ${variable}`)
}

/** Returns the declared fields that copy their value from this entry. */
export function copiersOf(
  hub: Hub,
  { path }: Pick<Entry, 'path'>,
): { readonly entry: DeclaredEntry; readonly field: string; readonly from: string }[] {
  return hub.entries.flatMap((entry) =>
    [...entry.fields].flatMap(([field, one]) =>
      one.kind === 'vault' && one.path === path ? { entry, field, from: one.field } : [],
    ),
  )
}
