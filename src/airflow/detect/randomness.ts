/** Distinguishes randomly generated strings, such as keys, from human-written ones. */

const MIN_LENGTH = 20
/** Longer values are treated as documents, not keys. */
const MAX_LENGTH = 8192
/** The minimum entropy of a random string, in bits per character. English words and names fall below it. */
const MIN_ENTROPY = 3.5
/** The minimum entropy of a random hexadecimal string. Hex has at most 4 bits per character. */
const MIN_HEX_ENTROPY = 3
/**
 * Random strings often switch between lower case, upper case and digits. This is the minimum number of switches per
 * character for a string to count as random. Random alphanumeric strings score 0.4, and camelCase scores 0.15.
 */
const MIN_CHANGE_RATE = 0.2

const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i

export function isUuid(value: string): boolean {
  return UUID.test(value.trim())
}

/**
 * Checks whether any part of the value looks random. The value is split at punctuation first, because a list of hosts,
 * images or settings would look random as a whole.
 */
export function looksRandom(value: string): boolean {
  const text = value.trim()
  if (text.length > MAX_LENGTH || !/^[\x21-\x7e]+$/.test(text)) return false
  return text.split(/[,;:=@|&?.]+/).some(isRandom)
}

function isRandom(piece: string): boolean {
  if (piece.length < MIN_LENGTH || UUID.test(piece)) return false
  if (/^[\da-f]+$/i.test(piece)) return piece.length >= 32 && entropy(piece) >= MIN_HEX_ENTROPY
  const changes = piece.match(/(?:[a-z](?=[A-Z\d])|[A-Z](?=\d)|\d(?=[A-Za-z]))/g)?.length ?? 0
  return changes / piece.length >= MIN_CHANGE_RATE && entropy(piece) >= MIN_ENTROPY
}

function entropy(text: string): number {
  const counts = new Map<string, number>()
  for (const sign of text) counts.set(sign, (counts.get(sign) ?? 0) + 1)
  return [...counts.values()].reduce((sum, count) => sum - (count / text.length) * Math.log2(count / text.length), 0)
}
