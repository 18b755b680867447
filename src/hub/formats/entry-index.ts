/**
 * The index is a snapshot of a project's entries from the last `plenum apply`. It lets clients list entries without
 * reading values or making one request per entry. It also includes data that only the CLI can compute.
 *
 * The index is stored as `{ "json": "…" }` under the path of the project's catalog (see `catalog-format.ts`), so the
 * same policy rules cover both. Unlike the catalog, the index contains no text from plenum.yaml that could be a value.
 *
 * With `teams: apart`, each team writes its own index, so clients do not trust it. They ignore rows with unknown paths,
 * and use the other rows only for display.
 */
import { catalogFolder } from './catalog-format.ts'
import type { ChangeRecord } from './change-records.ts'
import type { ConnectionSummary } from '../connection-summary.ts'
import type { DeclaredEntry, RotationRule } from '../hub.ts'
import type { LoginState } from './login-mark.ts'

/** Used in place of a project name for data that belongs to no project. Project names never start with `_`. */
export const WHOLE_HUB = '_hub'

/**
 * One part of a project's index. A large index has several parts, which differ only in `entries`, `copies` and
 * `shared`. All times are Unix ms.
 */
export interface EntryIndex {
  readonly format: 1
  /** Null for the entries that belong to no project. */
  readonly project: string | null
  readonly owner: string | null
  readonly at: number
  /** The version that the project's `ChangeList` had just before this index was built. */
  readonly changesSeen: number
  /**
   * The time at which the DAG code was scanned to build `uses`. Null if `plenum apply` has never found any DAG code.
   */
  readonly usesAt: number | null
  /** The number of DAG code files that could not be read or parsed, and so are not covered by `uses`. Default: 0. */
  readonly unreadFiles?: number | undefined
  /**
   * The places where DAG code computes a whole id at run time, as in `Variable.get(name)`. Such code could use any
   * connection or variable.
   */
  readonly computed?: Readonly<Partial<Record<'connection' | 'variable', ComputedUses | undefined>>> | undefined
  /**
   * The ids that `plenum uses` reports as missing. `ids` may be truncated. Only the `WHOLE_HUB` index has this field,
   * because a team must not see other teams' ids.
   */
  readonly missing?: { readonly count: number; readonly ids: readonly IndexedNeed[] } | undefined
  readonly parts: number
  readonly entries: readonly IndexedEntry[]
  /** The paths of the copies of shared entries in the project's folders. */
  readonly copies: readonly string[]
  /** The entries that other projects share with this project. Default: none. */
  readonly shared?: readonly SharedEntry[] | undefined
}

/**
 * An entry that another project shares with this project. `path` is where this project's tasks read it. `newest` is
 * absent if no version of the entry was found.
 */
export interface SharedEntry extends Pick<IndexedEntry, 'kind' | 'id' | 'path' | 'newest'> {
  readonly sharedBy: string
  /**
   * When the entry's latest version was last read from Vault. This time can be older than the index: a team's pipeline
   * cannot read the entry, so it copies this row from the previous index.
   */
  readonly checkedAt: number
}

/**
 * One entry in the index, whether or not plenum.yaml declares it. The index lists only the entries that were visible to
 * the user or pipeline that built it.
 */
export interface IndexedEntry extends Pick<DeclaredEntry, 'kind' | 'id' | 'path'> {
  /** The newest version. Absent if the entry has never had a value in Vault. */
  readonly newest?: IndexedVersion | undefined
  /**
   * The paths of this shared entry's outdated copies. A copy is outdated if it is missing, differs from `newest`, or
   * was changed outside Plenum. Absent if the copies were not checked.
   */
  readonly staleCopies?: readonly string[] | undefined
  readonly rotation?: IndexedRotation | undefined
  readonly uses?: readonly IndexedUse[] | undefined
  /**
   * The full counts, set only if the `uses` list was truncated. `possibleDags` counts the DAGs that only might use the
   * entry, through ids built at run time.
   */
  readonly useTotals?: { readonly uses: number; readonly dags: number; readonly possibleDags: number } | undefined
  /** True if DAG code requires this entry. `plenum uses` reports a required entry as missing when it has no value. */
  readonly isNeeded?: true | undefined
  /**
   * The uses of the entry's names under `env_vars`. Absent if the entry had no such
   * names, or if an earlier release built the index.
   */
  readonly envUses?: readonly (Pick<IndexedEntry, 'uses' | 'useTotals'> & { readonly name: string })[] | undefined
}

export type IndexedNeed = Pick<IndexedEntry, 'kind' | 'id' | 'uses' | 'useTotals'>

export interface ComputedUses {
  readonly count: number
  /** The first few places where code uses the entry. Under team isolation, this is empty in a team's index. */
  readonly uses: readonly IndexedUse[]
}

export interface IndexedVersion {
  readonly version: number
  readonly at: number
  readonly state: 'there' | 'deleted' | 'destroyed'
  /** When `delete_version_after` deletes this version. After that time, `state` is out of date. */
  readonly expiresAt?: number | undefined
  /** The name that Vault recorded for the writer. */
  readonly by?: string | undefined
  /**
   * Who wrote this version and which fields changed. Version 1 has no `record.fields`. For a copied value,
   * `record.origin` describes the original write and never has `fields`.
   */
  readonly record?: ChangeRecord | undefined
  /** True if Plenum wrote this version, according to the entry's `plenum-version` metadata key. */
  readonly isMarked: boolean
  readonly connection?: ConnectionSummary | undefined
  /** The reason why Airflow cannot use this version. Null if it is usable, and absent if it was not checked. */
  readonly loss?: string | null | undefined
}

export interface IndexedRotation extends Pick<RotationRule, 'by' | 'field' | 'everyMs'> {
  /** The rotation state. It is absent until someone with permission to read the rotation records builds the index. */
  readonly state?: RotationState | undefined
}

export interface RotationState {
  readonly checkedAt: number
  readonly rotatedAt: number | null
  readonly dueAt: number | null
  /** The next step of an unfinished rotation. */
  readonly stage: string | null
  readonly isStopped: boolean
  readonly login: LoginState | null
}

export interface IndexedUse {
  /** Relative to the hub's folder. */
  readonly file: string
  readonly line: number
  /** The DAGs that include the file. Empty if none are known. */
  readonly dags: readonly string[]
  /** True if the match is uncertain, because the code builds the entry's id at run time. */
  readonly isPossible?: true
}

/** Returns the path of one part of an index, relative to the mount. Parts are numbered from 1. */
export function indexPath(hub: string, vaultName: string, part = 1): string {
  return `${catalogFolder(hub)}/${vaultName}/index${part === 1 ? '' : `/${part}`}`
}

/**
 * Lists the entries that commands and the web UI have changed, so that clients know which index rows to refresh. A
 * change can be missing from the list if another program made it, or if the write failed halfway.
 */
export interface ChangeList {
  readonly format: 1
  /** The changed paths, newest first. `since` is the KV version of this list that added the path. */
  readonly changed: readonly { readonly path: string; readonly since: number }[]
}

export const MAX_CHANGES = 100

export function changeListPath(hub: string, vaultName: string): string {
  return `${catalogFolder(hub)}/${vaultName}/changes`
}

/**
 * Checks whether a name in Vault's catalog folder refers to an `EntryIndex` or a `ChangeList`. Both are stored next to
 * the catalogs.
 */
export function isIndexName(name: string): boolean {
  return name.startsWith(`${WHOLE_HUB}/`) || /^[^_/][^/]*\/(?:index(?:\/\d+)?|changes)$/.test(name)
}
