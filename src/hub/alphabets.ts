/** Characters that a `generate` reference draws from. */

const LOWER = 'abcdefghijklmnopqrstuvwxyz'
const DIGITS = '0123456789'
const ALPHANUMERIC = `${LOWER.toUpperCase()}${LOWER}${DIGITS}`

/** Every visible ASCII character, `!` to `~`. */
const PRINTABLE = Array.from({ length: 94 }, (_, index) => String.fromCharCode(0x21 + index)).join('')

type AlphabetName = 'alphanumeric' | 'hex' | 'base64url' | 'printable'

const ALPHABETS: Readonly<Record<AlphabetName, string>> = {
  alphanumeric: ALPHANUMERIC,
  hex: `${DIGITS}abcdef`,
  base64url: `${ALPHANUMERIC}-_`,
  printable: PRINTABLE,
}

/** The minimum number of distinct characters in a custom alphabet. */
export const MIN_CHARACTERS: number = 10

/**
 * Returns the distinct characters of a named or custom alphabet. Returns undefined if a custom alphabet is too short or
 * contains anything but visible ASCII.
 */
export function alphabetOf(text: string): string | undefined {
  if (Object.hasOwn(ALPHABETS, text)) return ALPHABETS[text as AlphabetName]
  const characters = [...new Set(text)].join('')
  return characters.length >= MIN_CHARACTERS && /^[!-~]+$/.test(characters) ? characters : undefined
}

/** The default length and alphabet for `generate: {}`. */
export const DEFAULT_RECIPE: { readonly length: number; readonly alphabet: string } = {
  length: 32,
  alphabet: ALPHANUMERIC,
}
