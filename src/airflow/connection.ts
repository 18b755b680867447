/**
 * The type `Connection`, in which all of Plenum handles a connection of Airflow, and functions that treat JSON values
 * as Python does.
 *
 * To code that writes a connection, an absent and an empty field mean the same (`storedConnection` leaves both out).
 * The parsers keep the difference where Airflow makes one.
 */
import type { Json, Sensitive } from '../base/sensitive/index.ts'

export type JsonObject = Readonly<Record<string, Json>>

export interface Connection {
  readonly connId: string
  /** Normalised by the parsers. Empty when a URI has no readable scheme: Airflow then finds no hook for it. */
  readonly connType: string
  readonly description?: string | undefined
  readonly host?: string | undefined
  readonly login?: string | undefined
  readonly password?: Sensitive<string> | undefined
  readonly schema?: string | undefined
  readonly port?: number | undefined
  readonly extra?: Sensitive<JsonObject> | undefined
}

/** All keys that a stored connection may have. With any other key Airflow says that the connection isn't defined. */
export const CONNECTION_FIELDS = [
  'conn_type',
  'description',
  'host',
  'login',
  'password',
  'schema',
  'port',
  'extra',
] as const

export type ConnectionField = (typeof CONNECTION_FIELDS)[number]

/**
 * Normalises a type as Airflow does when it reads a URI or JSON. Providers up to 4.7.1 do not normalise the fields of a
 * stored secret, so that Airflow finds no hook for `postgresql`. That is why `storedConnection` writes normalised
 * types.
 */
export function normalizeConnType(type: string): string {
  return type === 'postgresql' ? 'postgres' : type.replaceAll('-', '_')
}

/** Describes the normalised type without repeating what was written: it may be a secret in the wrong place. */
export function normalizedTypeText(type: string): string {
  return type === 'postgresql' ? 'postgres' : 'the same with "_" for each "-"'
}

export function isJsonObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Whether the value is false to Python (`if value:`). */
export function isFalsy(value: Json | undefined): boolean {
  if (value === undefined || value === null) return true
  if (typeof value !== 'object') return value === 0 || value === false || value === ''
  return Object.keys(value).length === 0
}

/** Returns what `int(value)` gives in Python; undefined where it raises. Digits of other scripts are not accepted. */
export function pythonInt(value: Json): number | undefined {
  if (typeof value === 'number') return Math.trunc(value)
  if (typeof value === 'boolean') return Number(value)
  if (typeof value !== 'string') return undefined
  const text = pythonStrip(value)
  return /^[+-]?\d+(?:_\d+)*$/.test(text) ? Number(text.replaceAll('_', '')) : undefined
}

/** Python's `value.strip()`, except for a few control characters. To Python a byte order mark is not a space. */
export function pythonStrip(text: string): string {
  return text.replaceAll(/^[^\S\uFEFF]+|[^\S\uFEFF]+$/g, '')
}

/** Returns undefined for text that is not JSON. Python's `NaN` and `Infinity` are not accepted. */
export function parseJsonText(text: string): { readonly value: Json } | undefined {
  try {
    return { value: JSON.parse(text) as Json }
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
