/** The allow-list of values that are too plain to be or to contain a key. Pure. */
import type { Json } from '../../base/sensitive/index.ts'
import { parseJsonText } from '../connection.ts'
import { looksRandom } from './randomness.ts'

const MAX_LENGTH = 253
const NUMBER = /^[-+]?\d{1,12}(?:\.\d{1,12})?$/
/** Such as `sales`, `WAREHOUSE`, `dailyReport`, `db01` or `k8s`. */
const WORD = /^(?:(?:[a-z]{1,15}|[A-Z]{1,15}|[A-Z]?[a-z]{2,15}(?:[A-Z][a-z]{2,15}){0,3})\d{0,5}|[a-z\d]{0,4})$/
/** A name in a domain or an IP address, with an optional port. */
const HOST = /^(?:(?:[a-z\d][a-z\d_-]*\.)+[a-z]{2,12}|\d{1,3}(?:\.\d{1,3}){3}|\[[\da-f:]+\])(?::\d{1,5})?$/
const MAX_SHORT_GROUPS = 3

/** Accepts numbers, booleans, plain words and bare hosts, and lists and mappings of those, also as JSON text. */
export function isPlainValue(value: Json): boolean {
  if (typeof value === 'number') return NUMBER.test(String(value))
  if (value === null || typeof value === 'boolean') return true
  if (typeof value === 'object') return Object.entries(value).flat().every(isPlainValue)
  const parsed = /^\s*[{[]/.test(value) ? parseJsonText(value) : undefined
  return parsed === undefined ? isPlainText(value) : isPlainValue(parsed.value)
}

function isPlainText(text: string): boolean {
  if (text.length > MAX_LENGTH || looksRandom(text)) return false
  if (NUMBER.test(text) || HOST.test(text)) return true
  const words = text.replace(/:\d{1,5}$/, '').split(/[ ,._-]/)
  // Licence keys and app passwords come in groups of four.
  const groups = words.filter(({ length }) => length === 4)
  return words.every((word) => WORD.test(word)) && (groups.length <= MAX_SHORT_GROUPS || groups.length < words.length)
}
