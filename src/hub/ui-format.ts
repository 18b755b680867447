/** What the web page is told about a hub before anybody has signed in: `/ui/hub.json`. The browser imports this file too. */
import type { Catalog } from './catalog-format.ts'

export interface UiHub {
  readonly hub: string
  /** The mount of the KV engine. */
  readonly mount: string
  /** The environment whose Vault answers at `/v1/`. */
  readonly environment: string
  /** Each answers at `/env/<name>/v1/`. `address` is only shown, and is `embedded` for a server that does not run. */
  readonly environments: readonly { readonly name: string; readonly address: string }[]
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
}

/** The request and the response of each action of a local `plenum ui`. */
export interface LocalActions {
  readonly test: { readonly request: { readonly path: string }; readonly response: UiTestResult }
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

export interface UiLayout {
  readonly vault: Catalog['vault']
  readonly teams: Catalog['teams']
  /** The projects whose name in Vault is another one. The names of the rest are not told before sign-in. */
  readonly renamed: readonly Pick<Catalog, 'project' | 'vaultName'>[]
}
