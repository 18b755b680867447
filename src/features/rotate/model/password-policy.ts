/** Generates a password that satisfies a database's password policy. Pure. */
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { type PasswordPolicy, ProviderError } from './rotator.ts'

interface Recipe {
  readonly length: number
  readonly alphabet: string
}

/** Special characters that need no escaping in a URL or a shell. */
const SPECIAL = '-_.'
const MAX_TRIES = 10_000

/** Extends the default length and alphabet of generated passwords to meet the database's password policy. */
export function widened({ length, alphabet }: Recipe, policy: PasswordPolicy): Recipe {
  // Choose a length at which a random value is likely to have enough characters of each class.
  const likely = Math.max(policy.eachCase * 3, policy.digits * 6, policy.special * 16)
  return { length: Math.max(length, policy.length, likely), alphabet: alphabet + (policy.special > 0 ? SPECIAL : '') }
}

/**
 * Generates random passwords until one satisfies the policy. This method keeps every valid password equally likely.
 * @throws {ProviderError}
 */
export function fittingValue(policy: PasswordPolicy, draw: () => Sensitive<string>): Sensitive<string> {
  for (let tries = 0; tries < MAX_TRIES; tries += 1) {
    const value = draw()
    if (fits(value.reveal(), policy)) return value
  }
  const { length, eachCase, digits, special } = policy
  throw new ProviderError(
    `the database's password policy requires at least ${length} characters (lowercase: ${eachCase}, uppercase: ${eachCase}, digits: ${digits}, special: ${special}): change \`length\` or \`alphabet\` in \`generate\``,
  )
}

function fits(text: string, { length, eachCase, digits, special }: PasswordPolicy): boolean {
  const has = (count: number, pattern: RegExp): boolean => (text.match(pattern)?.length ?? 0) >= count
  return (
    text.length >= length &&
    has(eachCase, /[a-z]/g) &&
    has(eachCase, /[A-Z]/g) &&
    has(digits, /\d/g) &&
    has(special, /[^a-zA-Z\d]/g)
  )
}
