/** Settings for locking out a user after repeated failed logins. Durations are in seconds. Pure. */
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

/** The initial lockout settings of a mount. 0 and `false` mean that the default applies. */
export const UNTUNED_USER_LOCKOUT: UserLockoutConfig = { threshold: 0, duration: 0, counterReset: 0, disabled: false }

/** The auth methods that support lockout. Lockout requires a login request that names the user or role. */
export const LOCKOUT_TYPES: readonly string[] = ['userpass', 'approle']

/** Returns the lockout settings for a mount: those that it was tuned with, or else the defaults. */
export function effectiveUserLockout(tuned: UserLockoutConfig = UNTUNED_USER_LOCKOUT): UserLockoutConfig {
  return {
    threshold: tuned.threshold || DEFAULT_USER_LOCKOUT.threshold,
    duration: tuned.duration || DEFAULT_USER_LOCKOUT.duration,
    counterReset: tuned.counterReset || DEFAULT_USER_LOCKOUT.counterReset,
    disabled: tuned.disabled,
  }
}
