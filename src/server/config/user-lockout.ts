/** `user_lockout "all" { … }`: after how many failed logins a name is locked out, by type of auth method. */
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
    // In Vault the last one wins, and what the first says is lost without a word.
    else if (configured.has(scope)) section.refuse('duplicate block for this type: merge the settings into one block')
    else configured.set(scope, read)
  }
  return Object.fromEntries(configured)
}

/** What several files say together: field by field, the last that says it. */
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
    threshold: section.whole('lockout_threshold', { least: 1, most: MAX_FAILURES }),
    duration: positive(section, 'lockout_duration'),
    counterReset: positive(section, 'lockout_counter_reset'),
    disabled: section.flag('disable_lockout'),
  }
  section.end()
  return read
}

/** Vault takes 0 for no lock at all, as it takes a threshold of 0 for one after the first failure: neither is meant. */
function positive(section: Section, key: string): number | undefined {
  const seconds = section.duration(key)
  if (seconds !== 0) return seconds
  return section.refuse(
    `${key} must be greater than 0: to turn off lockout, set disable_lockout = true`,
    section.placeOf(key),
  )
}
