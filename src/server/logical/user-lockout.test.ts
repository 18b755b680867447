import { expect, it } from 'vitest'
import { DEFAULT_USER_LOCKOUT, effectiveUserLockout, UNTUNED_USER_LOCKOUT } from './user-lockout.ts'

it('uses the default for each lockout setting that a mount was not tuned with', () => {
  expect(effectiveUserLockout()).toEqual({ threshold: 5, duration: 900, counterReset: 900, disabled: false })
  for (const tuned of [{ threshold: 2 }, { duration: 70 }, { counterReset: 30 }, { disabled: true }])
    expect(effectiveUserLockout({ ...UNTUNED_USER_LOCKOUT, ...tuned })).toEqual({ ...DEFAULT_USER_LOCKOUT, ...tuned })
})
