/** Parses `user_lockout "all" { … }` blocks, which configure lockout after failed logins for each auth method type. */
import {
  LOCKOUT_SCOPES,
  type LockoutScope,
  type ConfiguredUserLockout,
  type UserLockoutSettings,
} from '../logical/user-lockout.ts'
import type { Section } from './section.ts'

const MAX_FAILURES = 999_999_999

export function readUserLockouts(file: Section): UserLockoutSettings {
  const configured = new Map<LockoutScope, ConfiguredUserLockout>()
  for (const { label, section } of file.blocks('user_lockout')) {
    const scope = LOCKOUT_SCOPES.find((one) => one === label.toLowerCase())
    const read = readUserLockout(section)
    if (scope === undefined) section.refuse(`unsupported lockout type: expected one of ${LOCKOUT_SCOPES.join(', ')}`)
    // Vault silently discards all but the last block for a type. Report an error instead.
    else if (configured.has(scope)) section.refuse('duplicate block for this type: merge the settings into one block')
    else configured.set(scope, read)
  }
  return Object.fromEntries(configured)
}

/** Merges the settings of several files. For each field, the last file that sets it wins. */
export function mergeUserLockouts(files: readonly UserLockoutSettings[]): UserLockoutSettings {
  const merged = LOCKOUT_SCOPES.flatMap((scope) => {
    const configured = files.flatMap((file) => file[scope] ?? [])
    const last = <K extends keyof ConfiguredUserLockout>(key: K): ConfiguredUserLockout[K] =>
      configured.map((one) => one[key]).findLast((value) => value !== undefined)
    const combined: ConfiguredUserLockout = {
      threshold: last('threshold'),
      duration: last('duration'),
      counterReset: last('counterReset'),
      disabled: last('disabled'),
    }
    return configured.length === 0 ? [] : [[scope, combined] as const]
  })
  return Object.fromEntries(merged)
}

function readUserLockout(section: Section): ConfiguredUserLockout {
  const read = {
    // Reject 0. Vault accepts it, but then locks users out after their first failed login.
    threshold: section.whole('lockout_threshold', { least: 1, most: MAX_FAILURES }),
    duration: positive(section, 'lockout_duration'),
    counterReset: positive(section, 'lockout_counter_reset'),
    disabled: section.flag('disable_lockout'),
  }
  section.end()
  return read
}

/**
 * Reads a lockout duration and rejects 0. Vault accepts 0, but then never locks anyone out, which is unlikely to be
 * intended.
 */
function positive(section: Section, key: string): number | undefined {
  const seconds = section.duration(key)
  if (seconds !== 0) return seconds
  return section.refuse(
    `${key} must be greater than 0: to turn off lockout, set disable_lockout = true`,
    section.placeOf(key),
  )
}
