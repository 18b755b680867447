/**
 * Converts between key lists and dotted field names such as `password`, `extra.read_only` and
 * `extra.bootstrap\.servers`.
 *
 * Invariant: a key list survives a round trip unchanged, whatever characters the keys contain.
 */

const SPECIAL = /[\\.]/

export function joinFieldPath(keys: readonly string[]): string {
  return keys.map((key) => (SPECIAL.test(key) ? key.replace(/[\\.]/g, '\\$&') : key)).join('.')
}

export function splitFieldPath(path: string): string[] {
  if (!SPECIAL.test(path)) return [path]
  const keys: string[] = []
  let key = ''
  for (let index = 0; index < path.length; index += 1) {
    const character = path.charAt(index)
    if (character === '\\') {
      index += 1
      key += path.charAt(index)
    } else if (character === '.') {
      keys.push(key)
      key = ''
    } else {
      key += character
    }
  }
  return [...keys, key]
}
