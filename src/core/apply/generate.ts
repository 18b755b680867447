/**
 * Generates random values for `generate`. Every character of the alphabet is equally likely, for any alphabet size.
 *
 * To avoid modulo bias, the highest byte values are discarded. For example, an alphabet of 62 characters uses only
 * bytes below 248 (4 × 62).
 */
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { ApplyError } from './errors.ts'

interface Recipe {
  readonly length: number
  /** The characters to choose from, 2 to 256 of them. */
  readonly alphabet: string
}

export function generateValue({ length, alphabet }: Recipe, random: (bytes: number) => Uint8Array): Sensitive<string> {
  const characters = [...new Set(alphabet)]
  if (characters.length < 2 || characters.length > 256) {
    throw new ApplyError(
      'apply-alphabet',
      `cannot generate a value: the alphabet must have 2 to 256 distinct characters, but has ${characters.length}`,
    )
  }
  const limit = 256 - (256 % characters.length)
  let value = ''
  for (let made = 0; made < length;) {
    for (const byte of random(length - made)) {
      if (byte >= limit) continue
      value += characters[byte % characters.length]
      made += 1
    }
  }
  return sensitive(value)
}

/** Returns 32 random bytes in padded base64url, the only format that Airflow accepts. */
export function generateFernetKey(random: (bytes: number) => Uint8Array): Sensitive<string> {
  return sensitive(random(32).toBase64({ alphabet: 'base64url' }))
}
