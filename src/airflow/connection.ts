/**
 * Defines the `Connection` type, which represents an Airflow connection throughout Plenum. Also has helpers that handle
 * JSON values as Python does.
 *
 * The parsers distinguish an empty field from a missing field wherever Airflow does.
 */
import type { Json, Sensitive } from '../base/sensitive/index.ts'

export type JsonObject = Readonly<Record<string, Json>>

export interface Connection {
  readonly connId: string
  /**
   * The normalised connection type. It is empty if the connection came from a URI with no valid scheme. Airflow finds
   * no hook for an empty type.
   */
  readonly connType: string
  readonly description?: string | undefined
  readonly host?: string | undefined
  readonly login?: string | undefined
  readonly password?: Sensitive<string> | undefined
  readonly schema?: string | undefined
  readonly port?: number | undefined
  readonly extra?: Sensitive<JsonObject> | undefined
}

/**
 * The only keys that a stored connection may have. If a stored connection has any other key, Airflow reports that the
 * connection isn't defined.
 */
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
 * Normalises a connection type as Airflow does when it parses a URI or JSON. Provider versions up to 4.7.1 skip this
 * step when they read a connection from Vault. With those versions, Airflow would find no hook for a type such as
 * `postgresql`. `storedConnection` therefore writes the normalised type.
 */
export function normalizeConnType(type: string): string {
  return type === 'postgresql' ? 'postgres' : type.replaceAll('-', '_')
}

/**
 * Describes how a connection type should be spelled, for use in a message. The text never quotes `type`, which could be
 * a secret that was entered in the wrong field.
 */
export function normalizedTypeText(type: string): string {
  return type === 'postgresql' ? 'postgres' : 'the same name with "_" instead of "-"'
}

export function isJsonObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Checks whether the value is falsy in Python. */
export function isFalsy(value: Json | undefined): boolean {
  if (value === undefined || value === null) return true
  if (typeof value !== 'object') return value === 0 || value === false || value === ''
  return Object.keys(value).length === 0
}

/**
 * Returns the result of Python's `int(value)`, or undefined if Python would raise an error. Non-ASCII digits are not
 * accepted.
 */
export function pythonInt(value: Json): number | undefined {
  if (typeof value === 'number') return Math.trunc(value)
  if (typeof value === 'boolean') return Number(value)
  if (typeof value !== 'string') return undefined
  const text = pythonStrip(value)
  return /^[+-]?\d+(?:_\d+)*$/.test(text) ? Number(text.replaceAll('_', '')) : undefined
}

/**
 * Works like Python's `value.strip()`, except for a few control characters. As in Python, a byte order mark is not
 * stripped.
 */
export function pythonStrip(text: string): string {
  return text.replaceAll(/^[^\S\uFEFF]+|[^\S\uFEFF]+$/g, '')
}

/** Parses JSON, or returns undefined if it is invalid. Python's `NaN` and `Infinity` are not accepted. */
export function parseJsonText(text: string): { readonly value: Json } | undefined {
  try {
    return { value: JSON.parse(text) as Json }
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** Returns undefined unless the text is a JSON object. */
export function jsonObjectOf(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJsonText(text)?.value
  return value !== undefined && isJsonObject(value) ? value : undefined
}
