/** Tells texts that were made at random, such as keys, from words that people wrote. */

const SHORTEST = 20
/** Beyond it a value is a document, not a key. */
const MAX_LENGTH = 8192
/** In bits per character. English words and names have less, random letters and digits more. */
const LEAST_ENTROPY = 3.5
/** The same for hexadecimal texts, which have at most 4 bits per character. */
const LEAST_HEX_ENTROPY = 3
/**
 * How often, per character, a text changes between small letters, capitals and digits. Random letters and digits have
 * 0.4, camelCase 0.15.
 */
const LEAST_CHANGES = 0.2

const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i

export function isUuid(value: string): boolean {
  return UUID.test(value.trim())
}

/**
 * Whether any part of the value looks random. Punctuation separates the parts, because lists of hosts, images and
 * settings would look random as a whole.
 */
export function looksRandom(value: string): boolean {
  const text = value.trim()
  if (text.length > MAX_LENGTH || !/^[\x21-\x7e]+$/.test(text)) return false
  return text.split(/[,;:=@|&?.]+/).some(isRandom)
}

function isRandom(piece: string): boolean {
  if (piece.length < SHORTEST || UUID.test(piece)) return false
  if (/^[\da-f]+$/i.test(piece)) return piece.length >= 32 && entropy(piece) >= LEAST_HEX_ENTROPY
  const changes = piece.match(/(?:[a-z](?=[A-Z\d])|[A-Z](?=\d)|\d(?=[A-Za-z]))/g)?.length ?? 0
  return changes / piece.length >= LEAST_CHANGES && entropy(piece) >= LEAST_ENTROPY
}

function entropy(text: string): number {
  const counts = new Map<string, number>()
  for (const sign of text) counts.set(sign, (counts.get(sign) ?? 0) + 1)
  return [...counts.values()].reduce((sum, count) => sum - (count / text.length) * Math.log2(count / text.length), 0)
}
