/**
 * Removes secret values from text that came from elsewhere (an error of a library, a server's answer) before it is
 * shown. This is only the last safeguard: our own code keeps secrets in `Sensitive`.
 */
import type { Sensitive } from './sensitive.ts'

const MASK = '[sensitive]'

/** Values with fewer characters are not removed, because that would blank ordinary words. */
const SHORTEST = 4

/**
 * A text that shares so many characters in a row with a value holds a piece of it, cut off or encoded in another way.
 */
const PIECE = 12

/**
 * Returns a function that replaces every occurrence of the given values (also percent-encoded and JSON-escaped) by
 * `[sensitive]`, and then cuts the text to `longest` characters. A text that still holds a piece of a value is not
 * shown at all.
 */
export function redactor(values: Iterable<Sensitive<string>>): (text: string, longest?: number) => string {
  const clears: string[] = []
  const needles = new Set<string>()
  for (const value of values) {
    const clear = value.reveal()
    if (clear.length < SHORTEST) continue
    clears.push(clear)
    needles.add(clear)
    needles.add(encodeURIComponent(clear))
    needles.add(JSON.stringify(clear).slice(1, -1))
  }
  // The longest first, so that a value which contains another leaves no remainder.
  const ordered = [...needles].sort((a, b) => b.length - a.length)
  return (text, longest) => {
    const left = ordered.reduce((rest, needle) => rest.split(needle).join(MASK), text).slice(0, longest)
    return hasPiece(left, clears) ? MASK : left
  }
}

function hasPiece(text: string, clears: readonly string[]): boolean {
  for (let start = 0; start + PIECE <= text.length; start += 1) {
    const run = text.slice(start, start + PIECE)
    if (clears.some((clear) => clear.includes(run))) return true
  }
  return false
}
