/** What the web page is told about a hub before anybody has signed in: `/ui/hub.json`. The browser imports this file too. */
import type { Catalog, CatalogEntry } from './catalog-format.ts'
import type { StatusSection } from './status-format.ts'

export interface UiHub {
  readonly hub: string
  /** The mount of the KV engine. */
  readonly mount: string
  /** The environment whose Vault answers at `/v1/`. */
  readonly environment: string
  readonly environments: readonly UiEnvironment[]
  /** IDs of sessions that were signed out although their token stays valid. Only a local `plenum ui` has them. */
  readonly signedOut?: readonly string[] | undefined
  /** The hub's own userpass method, below `auth/`. */
  readonly userpass: string
  readonly oidcRole: string
  /** From plenum.yaml, because a team can write anything into its catalog. A copy saved by an earlier release lacks it. */
  readonly layout?: UiLayout
  /**
   * Where `POST /local/<env>/<action>` answers. Origins and not a boolean, because a copy of this file may be saved for
   * another web server.
   */
  readonly localOrigins?: readonly string[]
  /** A local `plenum ui` has just started, and is still publishing the indexes of embedded environments. */
  readonly isPublishing?: true
}

/** The request and the response of each action of a local `plenum ui`. */
export interface LocalActions {
  readonly test: { readonly request: { readonly path: string }; readonly response: UiTestResult }
  readonly status: { readonly request: { readonly readsValues: boolean }; readonly response: readonly StatusSection[] }
  readonly declared: { readonly request: object; readonly response: readonly DeclaredProject[] }
  readonly declarations: { readonly request: DeclarationRequest; readonly response: DeclarationResponse }
}

export type DeclaredProject = Pick<Catalog, 'project' | 'entries'>

/** In one request, so that it stays below the limit for a body. */
export const MAX_DECLARATIONS = 20

export interface DeclarationRequest {
  /** `restore` declares again only what a removal on this machine took out. */
  readonly change: 'add' | 'remove' | 'restore'
  readonly entries: readonly (Pick<CatalogEntry, 'kind' | 'id'> & { readonly project: string })[]
  readonly isDryRun: boolean
}

export interface DeclarationResponse {
  /** The files that are edited. Empty if they need no change. */
  readonly files: readonly string[]
  readonly notes: readonly string[]
}

/** The part of a result of `plenum test` that the web UI shows. */
export interface UiTestResult {
  readonly status: 'ok' | 'failed' | 'unverified' | 'untested'
  readonly method: 'airflow' | 'builtin' | 'reachability' | 'none'
  readonly message: string
  readonly hint: string | null
  readonly note: string | null
  readonly address: string | null
  readonly differs: readonly string[]
}

/** Answers at `/env/<name>/v1/`. */
export interface UiEnvironment {
  readonly name: string
  /** Only shown. It is `embedded` for a server that does not run. */
  readonly address: string
  /** Identifies the Vault of this hub and environment across restarts. A copy saved by an earlier release lacks it. */
  readonly id?: string
  /** A copy saved by an earlier release lacks it. */
  readonly kind?: 'embedded' | 'remote' | 'confined'
  /** Set by a local `plenum ui` for an embedded environment. `none`: it was never started. */
  readonly store?: 'exists' | 'none' | undefined
}

/** Carries `UiEnvironment.id`, so that a tab that outlives its `plenum ui` sends no token to the next one's Vault. */
export const VAULT_ID_HEADER = 'x-plenum-vault'

export interface UiLayout {
  readonly vault: Catalog['vault']
  readonly teams: Catalog['teams']
  /** The projects whose name in Vault is another one. The names of the rest are not told before sign-in. */
  readonly renamed: readonly Pick<Catalog, 'project' | 'vaultName'>[]
}
