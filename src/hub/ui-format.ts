/** What the web page is told about a hub before anybody has signed in: `/ui/hub.json`. The browser imports this file too. */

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
}
