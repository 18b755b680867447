/** Parses a value that is the JSON text of a list or an object. */
import type { Json } from '../../base/sensitive/index.ts'
import { DEEPEST } from '../../base/text/index.ts'

const MAX_LENGTH = 1_000_000

/** Undefined for any other text, and for what is too large or too deep to look into. */
export function jsonOf(text: string): Json | undefined {
  if (text.length > MAX_LENGTH || !/^\s*[[{]/.test(text)) return undefined
  try {
    const parsed = JSON.parse(text) as Json
    return isWithin(parsed, DEEPEST) ? parsed : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

function isWithin(value: Json, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return true
  return levels > 0 && Object.values(value).every((item: Json) => isWithin(item, levels - 1))
}
