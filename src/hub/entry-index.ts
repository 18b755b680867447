/**
 * The index: what `plenum apply` last saw of a project's entries, so that a list needs neither a value nor a request for
 * each entry. It also has what only the command line can compute. This file also runs in the browser.
 *
 * It is stored below the project's catalog, as `{ "json": "…" }`, so the same policy rules cover it. Unlike the catalog
 * it has no text from plenum.yaml that could be a value. With teams apart a team writes its own, so a reader takes from
 * it only rows for paths that it knows from elsewhere, and never acts on a row.
 */
import { catalogFolder } from './catalog-format.ts'
import type { ChangeRecord } from './change-records.ts'
import type { ConnectionSummary } from './connection-summary.ts'
import type { DeclaredEntry, RotationRule } from './hub.ts'
import type { LoginState } from './login-mark.ts'

/** Stands for a project's name where something belongs to none. No project's name begins with `_`. */
export const WHOLE_HUB = '_hub'

/** All times are Unix ms. A large project has several parts, which differ only in `entries`, `copies` and `shared`. */
export interface EntryIndex {
  readonly format: 1
  /** Null for the entries that belong to no project. */
  readonly project: string | null
  readonly owner: string | null
  readonly at: number
  /** The version of the project's change list before the entries were read. */
  readonly changesSeen: number
  /** When `uses` was taken from the DAG code. Null if no apply has found any. */
  readonly usesAt: number | null
  /** How many files of the DAG code could not be read or parsed, so that `uses` may lack something. Default 0. */
  readonly unreadFiles?: number | undefined
  /** The lookups whose whole id is only known at run time, and which may be for any entry of their kind. */
  readonly computed?: Readonly<Partial<Record<'connection' | 'variable', ComputedUses | undefined>>> | undefined
  /**
   * What `plenum uses` calls missing. `ids` may be cut short. Only the index of `WHOLE_HUB` has it, because a team must
   * not learn the ids of others.
   */
  readonly missing?: { readonly count: number; readonly ids: readonly IndexedNeed[] } | undefined
  readonly parts: number
  readonly entries: readonly IndexedEntry[]
  /** The paths in the project's folders that hold copies of shared entries. */
  readonly copies: readonly string[]
  /** What other projects share with this one. Default: nothing. */
  readonly shared?: readonly SharedEntry[] | undefined
}

/** `path` is the one that the project's tasks read. Here a missing `newest` means that it was not seen. */
export interface SharedEntry extends Pick<IndexedEntry, 'kind' | 'id' | 'path' | 'newest'> {
  readonly sharedBy: string
  /** When `newest` was seen. A team's pipeline may not look, and keeps the earlier row. */
  readonly checkedAt: number
}

/** Declared or not. An entry that the publisher could not see has no row. */
export interface IndexedEntry extends Pick<DeclaredEntry, 'kind' | 'id' | 'path'> {
  /** Missing if Vault has never had a value. */
  readonly newest?: IndexedVersion | undefined
  /** The copies that are missing, differ from `newest` or were written by someone else. Missing if not checked. */
  readonly staleCopies?: readonly string[] | undefined
  readonly rotation?: IndexedRotation | undefined
  readonly uses?: readonly IndexedUse[] | undefined
  /** Only if `uses` was cut short. `possibleDags` counts the DAGs that have only uses with `isPossible`. */
  readonly useTotals?: { readonly uses: number; readonly dags: number; readonly possibleDags: number } | undefined
  /** Without its value, `plenum uses` would call the id missing. */
  readonly isNeeded?: true | undefined
}

export type IndexedNeed = Pick<IndexedEntry, 'kind' | 'id' | 'uses' | 'useTotals'>

export interface ComputedUses {
  readonly count: number
  /** The first few. None in the index of a team that is isolated from the others. */
  readonly uses: readonly IndexedUse[]
}

export interface IndexedVersion {
  readonly version: number
  readonly at: number
  readonly state: 'there' | 'deleted' | 'destroyed'
  /** When `delete_version_after` deletes it. From then on `state` is out of date. */
  readonly expiresAt?: number | undefined
  /** The name that Vault recorded for the writer. */
  readonly by?: string | undefined
  /** Without the `fields` of version 1 and of an origin. */
  readonly record?: ChangeRecord | undefined
  /** Whether the mark `plenum-version` names this version. */
  readonly isMarked: boolean
  readonly connection?: ConnectionSummary | undefined
  /** Why Airflow cannot use it. Null if it can, and missing if that was not checked. */
  readonly loss?: string | null | undefined
}

export interface IndexedRotation extends Pick<RotationRule, 'by' | 'field' | 'everyMs'> {
  /** Missing if no token that published this may read the records of rotation. */
  readonly state?: RotationState | undefined
}

export interface RotationState {
  readonly checkedAt: number
  readonly rotatedAt: number | null
  readonly dueAt: number | null
  /** What an unfinished rotation does next. */
  readonly stage: string | null
  readonly isStopped: boolean
  readonly login: LoginState | null
}

export interface IndexedUse {
  /** Relative to the hub's folder. */
  readonly file: string
  readonly line: number
  /** Empty if no DAG is known to include the file. */
  readonly dags: readonly string[]
  /** The id is built at run time, and may be this one. */
  readonly isPossible?: true
}

/** Below the mount. Parts count from 1. */
export function indexPath(hub: string, vaultName: string, part = 1): string {
  return `${catalogFolder(hub)}/${vaultName}/index${part === 1 ? '' : `/${part}`}`
}

/**
 * The entries that commands and the web UI have changed, so that a reader of the index knows which rows to request again.
 * It is only a hint: other programs, and writes that fail halfway, leave no trace in it.
 */
export interface ChangeList {
  readonly format: 1
  /** Newest first. `since` is the version of this list that added the path. */
  readonly changed: readonly { readonly path: string; readonly since: number }[]
}

export const MAX_CHANGES = 100

export function changeListPath(hub: string, vaultName: string): string {
  return `${catalogFolder(hub)}/${vaultName}/changes`
}

/** Whether a name below the folder of catalogs is one of these records, and no part of a catalog. */
export function isIndexName(name: string): boolean {
  return name.startsWith(`${WHOLE_HUB}/`) || /^[^_/][^/]*\/(?:index(?:\/\d+)?|changes)$/.test(name)
}
