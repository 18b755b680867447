/** Parses strings that contain a JSON array or object. */
import type { Json } from '../../base/sensitive/index.ts'
import { MAX_NESTING_DEPTH } from '../../base/text/index.ts'
import { parseJsonText } from '../connection.ts'

const MAX_LENGTH = 1_000_000

/**
 * Parses a JSON array or object. Returns undefined for any other string, or if the JSON is too large or too deeply
 * nested.
 */
export function jsonOf(text: string): Json | undefined {
  if (text.length > MAX_LENGTH || !/^\s*[[{]/.test(text)) return undefined
  const parsed = parseJsonText(text)?.value
  return parsed !== undefined && isWithin(parsed, MAX_NESTING_DEPTH) ? parsed : undefined
}

function isWithin(value: Json, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return true
  return levels > 0 && Object.values(value).every((item: Json) => isWithin(item, levels - 1))
}
