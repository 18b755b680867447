/**
 * Decides how the `extra` of a connection is stored, from its text: as an object, or as the text itself where
 * JavaScript would change its numbers (`airflow/exact-numbers.ts`). Airflow reads both.
 */
import { type JsonObject, numbersSurvive, parseJsonText } from '../../airflow/index.ts'
import { isTooDeep } from '../../base/text/index.ts'

export type ExtraReading =
  | { readonly kind: 'none' }
  | { readonly kind: 'object'; readonly value: JsonObject }
  | { readonly kind: 'text'; readonly value: string }
  /** `text`: it is not JSON. `json`: it is JSON, but no object. `deep`: it is nested too deep. */
  | { readonly kind: 'refused'; readonly why: 'text' | 'json' | 'deep' }

export function readExtra(text: string): ExtraReading {
  if (text.trim() === '') return { kind: 'none' }
  const parsed = parseJsonText(text)
  if (parsed === undefined) return { kind: 'refused', why: 'text' }
  const { value } = parsed
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return { kind: 'refused', why: 'json' }
  if (isTooDeep(value)) return { kind: 'refused', why: 'deep' }
  if (Object.keys(value).length === 0) return { kind: 'none' }
  return numbersSurvive(text) ? { kind: 'object', value: value as JsonObject } : { kind: 'text', value: text }
}
