/**
 * Decides how to store a connection's `extra`. Airflow accepts an object or a JSON string. Plenum stores an object,
 * unless parsing would change a number, such as `1.0` to `1` (see `airflow/exact-numbers.ts`).
 */
import { type JsonObject, numbersSurvive, parseJsonText } from '../../airflow/index.ts'
import { isTooDeep } from '../../base/text/index.ts'

export type ExtraReading =
  | { readonly kind: 'none' }
  | { readonly kind: 'object'; readonly value: JsonObject }
  | { readonly kind: 'text'; readonly value: string }
  /**
   * The extra is invalid. `why` is `text` (not JSON), `json` (JSON but not an object) or `deep` (nested too deeply).
   */
  | { readonly kind: 'refused'; readonly why: 'text' | 'json' | 'deep' }

export function readExtra(text: string): ExtraReading {
  if (text.trim() === '') return { kind: 'none' }
  const parsed = parseJsonText(text)
  if (parsed === undefined) return { kind: 'refused', why: 'text' }
  const { value } = parsed
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return { kind: 'refused', why: 'json' }
  if (isTooDeep(value)) return { kind: 'refused', why: 'deep' }
  return numbersSurvive(text) ? { kind: 'object', value: value as JsonObject } : { kind: 'text', value: text }
}
