import { describe, expect, it } from 'vitest'
import {
  DEFAULT_USER_LOCKOUT,
  effectiveUserLockout,
  type ConfiguredUserLockout,
  UNTUNED_USER_LOCKOUT,
  type UserLockoutSettings,
} from './user-lockout.ts'

const NOTHING: ConfiguredUserLockout = {
  threshold: undefined,
  duration: undefined,
  counterReset: undefined,
  disabled: undefined,
}

const SETTINGS: UserLockoutSettings = {
  all: { ...NOTHING, threshold: 7, duration: 70 },
  userpass: { ...NOTHING, threshold: 3 },
  approle: { ...NOTHING, disabled: true },
}

describe('the effective lockout of a mount', () => {
  it('is the default when nothing is configured', () => {
    expect(effectiveUserLockout('userpass', undefined, {})).toEqual(DEFAULT_USER_LOCKOUT)
    expect(effectiveUserLockout('userpass', UNTUNED_USER_LOCKOUT, {})).toEqual(DEFAULT_USER_LOCKOUT)
  })

  it('prefers the settings of its auth type over those for "all", field by field', () => {
    const untuned = (type: string) => effectiveUserLockout(type, undefined, SETTINGS)
    expect(untuned('userpass')).toEqual({ threshold: 3, duration: 70, counterReset: 900, disabled: false })
    expect(untuned('approle')).toEqual({ threshold: 7, duration: 70, counterReset: 900, disabled: true })
    // These types have no settings of their own, or cannot have any, so the settings for "all" apply.
    for (const type of ['ldap', 'token', 'all'])
      expect(untuned(type)).toEqual({ threshold: 7, duration: 70, counterReset: 900, disabled: false })
  })

  it('prefers non-zero tuned values over the configuration', () => {
    const tuned = { ...UNTUNED_USER_LOCKOUT, threshold: 2, counterReset: 20 }
    expect(effectiveUserLockout('userpass', tuned, SETTINGS)).toEqual({
      threshold: 2,
      duration: 70,
      counterReset: 20,
      disabled: false,
    })
  })

  it('can be disabled by tuning or configuration, and a type can override a disabled "all"', () => {
    const off = { ...UNTUNED_USER_LOCKOUT, disabled: true }
    expect(effectiveUserLockout('userpass', off, SETTINGS).disabled).toBe(true)
    expect(effectiveUserLockout('approle', UNTUNED_USER_LOCKOUT, SETTINGS).disabled).toBe(true)
    const but: UserLockoutSettings = { all: { ...NOTHING, disabled: true }, userpass: { ...NOTHING, disabled: false } }
    expect(effectiveUserLockout('userpass', undefined, but).disabled).toBe(false)
    expect(effectiveUserLockout('approle', undefined, but).disabled).toBe(true)
  })
})
