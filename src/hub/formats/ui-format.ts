/**
 * The format of `/ui/hub.json`, which describes a hub to the web UI before sign-in. The browser imports this file too.
 */

export interface UiHub {
  readonly hub: string
  /** The environment whose Vault is served at `/v1/`. */
  readonly environment: string
  readonly environments: readonly UiEnvironment[]
  /**
   * The IDs of sessions that have signed out but whose token is still valid. Only a local `plenum ui` sets this field.
   */
  readonly signedOut?: readonly string[] | undefined
  /** Set unless the web UI is served to other users. */
  readonly isLocal?: true
  /**
   * True while a local `plenum ui` is writing the index of entries to Vault. It does so at startup, for each
   * environment that uses the embedded server.
   */
  readonly isPublishing?: true
}

/** An environment whose Vault is served at `/env/<name>/v1/`. */
export interface UiEnvironment {
  readonly name: string
  /** The Vault address, for display only. The value is `embedded` if the embedded server is not running. */
  readonly address: string
  /** Identifies the Vault of this hub and environment across restarts. */
  readonly id: string
  readonly kind: 'embedded' | 'service' | 'remote' | 'confined'
  /** The mount of the hub's userpass auth method, under `auth/`. */
  readonly userpass: string
  readonly oidcRole: string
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
