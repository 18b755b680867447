/**
 * The format of `/ui/hub.json`, which describes a hub to the web UI before sign-in. The browser imports this file too.
 */
import type { Catalog, CatalogEntry } from './catalog-format.ts'
import type { StatusSection } from './status-format.ts'

/** `hub`, `userpass`, `oidcRole` and `layout.vault` describe an environment without a prefix. */
export interface UiHub {
  readonly hub: string
  /** The mount of the KV engine. */
  readonly mount: string
  /** The environment whose Vault is served at `/v1/`. */
  readonly environment: string
  readonly environments: readonly UiEnvironment[]
  /**
   * The IDs of sessions that have signed out but whose token is still valid. Only a local `plenum ui` sets this field.
   */
  readonly signedOut?: readonly string[] | undefined
  /** The mount of the hub's userpass auth method, under `auth/`. */
  readonly userpass: string
  readonly oidcRole: string
  /**
   * The hub's layout in Vault, from plenum.yaml. The UI must not derive the layout from the declarations stored in
   * Vault, because teams can modify those.
   */
  readonly layout: UiLayout
  /**
   * The origins that serve `POST /local/<env>/<action>`. The UI uses these routes only if its own origin is listed. A
   * simple flag would be wrong once hub.json is copied to a web server that lacks the routes.
   */
  readonly localOrigins?: readonly string[]
  /**
   * True while a local `plenum ui` is writing the index of entries to Vault. It does so at startup, for each
   * environment that uses the embedded server.
   */
  readonly isPublishing?: true
}

/** The request and response types of each action that a local `plenum ui` supports. */
export interface LocalActions {
  readonly test: { readonly request: { readonly path: string }; readonly response: UiTestResult }
  readonly status: { readonly request: { readonly readsValues: boolean }; readonly response: readonly StatusSection[] }
  readonly declared: { readonly request: object; readonly response: readonly Catalog[] }
  readonly declarations: { readonly request: DeclarationRequest; readonly response: DeclarationResponse }
}

/** The maximum number of declarations per request, chosen to stay under the body size limit. */
export const MAX_DECLARATIONS = 20

export interface DeclarationRequest {
  /** `restore` undoes a `remove`. It works only on the machine where the declaration was removed. */
  readonly change: 'add' | 'remove' | 'restore'
  readonly entries: readonly (Pick<CatalogEntry, 'kind' | 'id'> & {
    readonly project: string
    /** For a new environment variable: whether its value is not secret. */
    readonly isSetting?: boolean | undefined
  })[]
  readonly isDryRun: boolean
}

export interface DeclarationResponse {
  /** The edited files. Empty if no change is needed. */
  readonly files: readonly string[]
  readonly notes: readonly string[]
}

/** The fields of a `plenum test` result that the web UI shows. */
export interface UiTestResult {
  readonly status: 'ok' | 'failed' | 'unverified' | 'untested'
  readonly method: 'airflow' | 'builtin' | 'reachability' | 'none'
  readonly message: string
  readonly hint: string | null
  readonly note: string | null
  readonly address: string | null
  readonly differs: readonly string[]
}

/** A hub's names and folders in one environment's Vault. */
export interface UiNames extends Pick<UiHub, 'hub' | 'userpass' | 'oidcRole'> {
  readonly vault: Catalog['vault']
}

/** An environment whose Vault is served at `/env/<name>/v1/`. */
export interface UiEnvironment {
  readonly name: string
  /** The Vault address, for display only. The value is `embedded` if the embedded server is not running. */
  readonly address: string
  /** Identifies the Vault of this hub and environment across restarts. */
  readonly id: string
  readonly kind: 'embedded' | 'service' | 'remote' | 'confined'
  /** The names that replace the hub's if the environment has a `vault.prefix`. */
  readonly prefixed?: UiNames
  /**
   * Whether an embedded environment has a data store (`none` if it was never started). Only set by a local `plenum ui`.
   */
  readonly store?: 'exists' | 'none' | undefined
}

/**
 * The header in which the browser sends `UiEnvironment.id`. `plenum ui` rejects a request with an unknown id. A tab
 * left open from an earlier run therefore cannot send its token to a different Vault.
 */
export const VAULT_ID_HEADER = 'x-plenum-vault'

export interface UiLayout {
  readonly vault: Catalog['vault']
  readonly teams: Catalog['teams']
  /** The projects that use a different name in Vault. Other project names are not disclosed before sign-in. */
  readonly renamed: readonly Pick<Catalog, 'project' | 'vaultName'>[]
}
