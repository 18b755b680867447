/**
 * Detects env file lines that look like an assignment but are really the end of a secret.
 *
 * If an unquoted key or certificate spans several lines, each line is parsed separately. The last base64 line ends with
 * "=", so it looks like `NAME=`, where the "name" is part of the secret. Skipping the line loses nothing, because it
 * assigns no value.
 */

interface LineAbove {
  /** Whether the previous line is not a valid assignment. */
  readonly isBroken: boolean
  readonly text: string | undefined
}

const STARTS_PEM = /-----BEGIN [A-Z\d ]+-----\s*$/
/** Matches a value of 64 or 76 base64 characters, the widths at which programs wrap base64. */
const STARTS_BASE64 = /=(?:[\w+/-]{64}|[\w+/-]{76})\s*$/

export function isRestOfValue(name: string, value: string, { isBroken, text = '' }: LineAbove): boolean {
  if (value !== '') return value === '='
  const hasMixedCase = /[a-z]/.test(name) && /[A-Z]/.test(name)
  return isBroken || STARTS_PEM.test(text) || (hasMixedCase && STARTS_BASE64.test(text))
}

export const REST_OF_VALUE = 'line skipped: it looks like the end of an unquoted multi-line value'
