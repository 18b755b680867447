/**
 * Removes secret values from external text, such as a library's error or a server's response, before it is shown. This
 * is only a last line of defence, because Plenum's own code wraps secrets in `Sensitive`.
 */
import type { Sensitive } from './sensitive.ts'

const MASK = '[sensitive]'

/** Shorter values are not redacted, because they would also match ordinary words. */
const MIN_REDACTED_LENGTH = 4

/**
 * If a text contains this many consecutive characters of a secret, it counts as leaking the secret. This catches
 * secrets that were truncated or encoded differently.
 */
const FRAGMENT_LENGTH = 12

/**
 * Returns a function that redacts a text. The function replaces every occurrence of `values` with `[sensitive]`,
 * including their percent-encoded and JSON-escaped forms. It then truncates the text to `longest` characters. If part
 * of a value is still visible, the function returns just `[sensitive]`.
 */
export function redactor(values: Iterable<Sensitive<string>>): (text: string, longest?: number) => string {
  const plaintexts: string[] = []
  const needles = new Set<string>()
  for (const value of values) {
    const plaintext = value.reveal()
    if (plaintext.length < MIN_REDACTED_LENGTH) continue
    plaintexts.push(plaintext)
    needles.add(plaintext)
    needles.add(encodeURIComponent(plaintext))
    needles.add(JSON.stringify(plaintext).slice(1, -1))
  }
  // Replace the longest secrets first. If one secret contains a shorter one, replacing the shorter one first would
  // leave the rest visible.
  const ordered = [...needles].sort((a, b) => b.length - a.length)
  return (text, longest) => {
    const left = ordered.reduce((rest, needle) => rest.split(needle).join(MASK), text).slice(0, longest)
    return containsFragment(left, plaintexts) ? MASK : left
  }
}

function containsFragment(text: string, plaintexts: readonly string[]): boolean {
  for (let start = 0; start + FRAGMENT_LENGTH <= text.length; start += 1) {
    const run = text.slice(start, start + FRAGMENT_LENGTH)
    if (plaintexts.some((plaintext) => plaintext.includes(run))) return true
  }
  return false
}
