/**
 * Settings for locking out a user after repeated failed logins. Durations are in seconds. Pure.
 *
 * Each field comes from the first of these sources that sets it:
 * 1. The mount's tuned settings.
 * 2. The server configuration for the mount's auth type.
 * 3. The server configuration for all auth types.
 * 4. The defaults.
 */
export interface UserLockoutConfig {
  /** The number of failed logins that triggers a lockout. */
  readonly threshold: number
  /** How long a lockout lasts. */
  readonly duration: number
  /** The failure count is reset after this long without a failed login. */
  readonly counterReset: number
  readonly disabled: boolean
}

export const DEFAULT_USER_LOCKOUT: UserLockoutConfig = {
  threshold: 5,
  duration: 900,
  counterReset: 900,
  disabled: false,
}

/** The initial lockout settings of a mount. 0 and `false` mean that the server configuration applies. */
export const UNTUNED_USER_LOCKOUT: UserLockoutConfig = { threshold: 0, duration: 0, counterReset: 0, disabled: false }

/** The auth methods that support lockout. Lockout requires a login request that names the user or role. */
export const LOCKOUT_TYPES: readonly string[] = ['userpass', 'approle']

/**
 * The scopes that Vault's lockout configuration accepts. `ldap` is accepted although this server has no LDAP auth
 * method.
 */
export const LOCKOUT_SCOPES = ['all', 'userpass', 'approle', 'ldap'] as const
export type LockoutScope = (typeof LOCKOUT_SCOPES)[number]

/** The configured lockout settings for one scope. Numbers are greater than 0. */
export type ConfiguredUserLockout = { readonly [K in keyof UserLockoutConfig]: UserLockoutConfig[K] | undefined }

/** The lockout settings that the server was started with, by scope. */
export type UserLockoutSettings = { readonly [S in LockoutScope]?: ConfiguredUserLockout | undefined }

/** Returns the lockout settings for an auth type, before any mount tuning is applied. */
export function userLockoutOfType(type: string, settings: UserLockoutSettings): UserLockoutConfig {
  const scope = LOCKOUT_SCOPES.find((one) => one === type)
  const own = scope === undefined ? undefined : settings[scope]
  const { all } = settings
  const standard = DEFAULT_USER_LOCKOUT
  return {
    threshold: own?.threshold ?? all?.threshold ?? standard.threshold,
    duration: own?.duration ?? all?.duration ?? standard.duration,
    counterReset: own?.counterReset ?? all?.counterReset ?? standard.counterReset,
    disabled: own?.disabled ?? all?.disabled ?? standard.disabled,
  }
}

/**
 * Returns the lockout settings for a mount. As in Vault, tuning a mount can disable lockout. Tuning cannot enable
 * lockout if the server configuration has disabled it.
 */
export function effectiveUserLockout(
  type: string,
  tuned: UserLockoutConfig | undefined,
  settings: UserLockoutSettings,
): UserLockoutConfig {
  const { threshold, duration, counterReset, disabled } = tuned ?? UNTUNED_USER_LOCKOUT
  const standard = userLockoutOfType(type, settings)
  return {
    threshold: threshold === 0 ? standard.threshold : threshold,
    duration: duration === 0 ? standard.duration : duration,
    counterReset: counterReset === 0 ? standard.counterReset : counterReset,
    disabled: disabled || standard.disabled,
  }
}
