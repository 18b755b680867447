/**
 * The catalog is a copy of the declarations in plenum.yaml, stored in Vault for users who do not have the file. It
 * contains references and literal values, but never the value that a reference resolves to. `plan` never reads it.
 *
 * Each project has its own catalog, so that a single policy rule controls access to it. A catalog is stored as one
 * string, `{ "json": "…" }`, because OpenBao rejects requests with more than 1,000 strings.
 */
import type { DeclaredEntry, Hub, Reference } from '../hub.ts'

export interface Catalog {
  readonly format: 1
  readonly project: string
  /** The project's name in Vault, used for its folders, roles, policies and this catalog. */
  readonly vaultName: string
  readonly owner: string | null
  readonly airflow: Pick<Hub['airflow'], 'version' | 'provider' | 'snowflakeProvider'>
  readonly vault: Hub['vault']
  readonly teams: 'together' | 'moving' | 'apart'
  /**
   * The required id prefix for entries that the project's users add. `''` allows any id. `null` means that users cannot
   * add entries.
   */
  readonly newIds: string | null
  /**
   * The number of parts. Vault rejects entries over 1 MB, so a large catalog is split into parts that differ only in
   * `entries`.
   */
  readonly parts: number
  readonly entries: readonly CatalogEntry[]
}

export interface CatalogEntry
  extends Pick<
    DeclaredEntry,
    'kind' | 'id' | 'path' | 'copies' | 'sharedWith' | 'external' | 'isFernetKey' | 'rotate' | 'envVars'
  > {
  /** The references by dotted field name. File paths are relative to the hub's folder. */
  readonly fields: Readonly<Record<string, Reference>>
}

/** Returns the catalog folder, relative to the mount. Listing it gives the name of each project's catalog. */
export function catalogFolder(hub: string): string {
  return `plenum/${hub}/catalog`
}

/** Returns the path of one part of a catalog. Parts are numbered from 1. */
export function catalogPath(hub: string, vaultName: string, part = 1): string {
  return `${catalogFolder(hub)}/${vaultName}${part === 1 ? '' : `/${part}`}`
}

/**
 * Returns the name of a project's "applied catalog". This second copy of the project's declarations is written only
 * when the whole hub is applied. Unlike a project name, this name starts with `_`, so no team's policy covers it.
 */
export function appliedCatalogName(vaultName: string): string {
  return `_applied/${vaultName}`
}
