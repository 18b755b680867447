/**
 * Recognises lines of an env file that look like an assignment, but are the end of a secret.
 *
 * When a key or certificate stands over several lines without quotes, each line is read by itself. The last line of its
 * base64 ends in "=", so it looks like `NAME=`, and that "name" is a piece of the secret. Skipping the line loses
 * nothing, because it sets nothing.
 */

interface LineAbove {
  /** Whether it is no assignment. */
  readonly isBroken: boolean
  readonly text: string | undefined
}

const STARTS_PEM = /-----BEGIN [A-Z\d ]+-----\s*$/
/** The widths at which programs wrap base64. */
const STARTS_BASE64 = /=(?:[\w+/-]{64}|[\w+/-]{76})\s*$/

export function isRestOfValue(name: string, value: string, { isBroken, text = '' }: LineAbove): boolean {
  if (value !== '') return value === '='
  const hasMixedCase = /[a-z]/.test(name) && /[A-Z]/.test(name)
  return isBroken || STARTS_PEM.test(text) || (hasMixedCase && STARTS_BASE64.test(text))
}

export const REST_OF_VALUE =
  'this line looks like the end of a value that begins above it without quotes, and is skipped'
