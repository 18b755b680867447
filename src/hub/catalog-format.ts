/**
 * The catalog: what plenum.yaml declares, kept in Vault for those who do not have the file. It has references and the
 * texts that stand in the file, and never a value that a reference leads to. `plan` never reads it.
 *
 * Each project has its own, so that one rule of a policy says who sees it. It is stored as `{ "json": "…" }`, because
 * OpenBao refuses a request with more than 1,000 strings. This file also runs in the browser.
 */
import type { DeclaredEntry, Hub, Reference } from './hub.ts'

export interface Catalog {
  readonly format: 1
  readonly project: string
  /** The name of its folders, roles and policies, and of this catalog. */
  readonly vaultName: string
  readonly owner: string | null
  readonly airflow: { readonly version: string; readonly provider: string }
  readonly vault: Hub['vault']
  readonly teams: 'together' | 'moving' | 'apart'
  /** How the ids begin that the project's people may add: `''` for any, `null` for none. */
  readonly newIds: string | null
  /** A large project has several parts, which differ only in `entries`. Vault refuses an entry of more than 1 MB. */
  readonly parts: number
  readonly entries: readonly CatalogEntry[]
}

export interface CatalogEntry
  extends Pick<
    DeclaredEntry,
    'kind' | 'id' | 'path' | 'copies' | 'sharedWith' | 'external' | 'isFernetKey' | 'rotate'
  > {
  /** By dotted name. The path of a file is relative to the hub's folder. */
  readonly fields: Readonly<Record<string, Reference>>
}

/** Below the mount. Its list has the name of each project's catalog. */
export function catalogFolder(hub: string): string {
  return `plenum/${hub}/catalog`
}

/** Parts count from 1. */
export function catalogPath(hub: string, vaultName: string, part = 1): string {
  return `${catalogFolder(hub)}/${vaultName}${part === 1 ? '' : `/${part}`}`
}

/**
 * The name of the copy of a project's catalog that only an apply of the whole hub writes. No project's name begins
 * with `_`, so no team's policy covers it.
 */
export function appliedCatalogName(vaultName: string): string {
  return `_applied/${vaultName}`
}
