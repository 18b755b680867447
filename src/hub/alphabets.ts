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

/** The fewest different characters that an alphabet of one's own may have. */
export const MIN_CHARACTERS: number = 10

/** The characters, each once; undefined when the text is neither a name nor an alphabet of enough visible ASCII. */
export function alphabetOf(text: string): string | undefined {
  if (Object.hasOwn(ALPHABETS, text)) return ALPHABETS[text as AlphabetName]
  const characters = [...new Set(text)].join('')
  return characters.length >= MIN_CHARACTERS && /^[!-~]+$/.test(characters) ? characters : undefined
}

/** What `generate: {}` makes. */
export const DEFAULT_RECIPE: { readonly length: number; readonly alphabet: string } = {
  length: 32,
  alphabet: ALPHANUMERIC,
}
