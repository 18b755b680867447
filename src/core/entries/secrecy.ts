/** Decides which fields of an `Entry` are secret, using the rules in `hub/field-secrecy.ts`. Pure. */
import { type FieldOfEntry, isConfiguration, isPublishable, isShowable } from '../../hub/field-secrecy.ts'
import { textOf } from '../../hub/index.ts'
import { UNREAD, type Value, type Values } from './content.ts'
import type { Entry } from './entry.ts'

type Known = Pick<Entry, 'kind' | 'id' | 'declared'>

/** Returns a connection's type, or `''` if it is unknown. */
export function typeOf({ declared }: Known, fields: Values): string {
  const stored = fields.get('conn_type')
  if (stored !== undefined && stored !== UNREAD) return textOf(stored).reveal()
  const written = declared?.fields.get('conn_type')
  return written?.kind === 'literal' && typeof written.value === 'string' ? written.value : ''
}

export function mayShow(entry: Known, type: string, field: string, value: Value): boolean {
  return value !== UNREAD && isShowable(fieldOf(entry, type, field), value)
}

export function mayPublish(entry: Known, type: string, field: string, value: Value): boolean {
  return isPublishable(fieldOf(entry, type, field), value)
}

export function looksLikeConfiguration(entry: Known, type: string, field: string, value: Value): boolean {
  return isConfiguration(fieldOf(entry, type, field), value)
}

function fieldOf({ kind, id, declared }: Known, type: string, field: string): FieldOfEntry {
  return { kind, id, type, field, source: declared?.fields.get(field) }
}
