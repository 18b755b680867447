/**
 * Reads request fields as the types that an endpoint expects, using Vault's conversion rules.
 *
 * Invariant: a value of the wrong type causes a 400 error. The error includes the field name and expected type, but
 * never the value (security statement S10). A missing or `null` field is returned as `undefined`, so an endpoint can
 * distinguish "not set" from "set to empty".
 */
import { ExactNumber, type JsonObject, type JsonValue, RawJson } from '../../base/json/json.ts'
import { invalidRequest, type LogicalError } from './errors.ts'
import { parseDurationSeconds } from '../../base/text/duration.ts'
import { parseBoolean } from '../../base/text/boolean.ts'

export function isGiven(data: JsonObject, name: string): boolean {
  return data[name] !== undefined && data[name] !== null
}

/** Reads a string field. Numbers and booleans are converted to strings. */
export function stringField(data: JsonObject, name: string): string | undefined {
  const value = fieldOf(data, name)
  return value === undefined ? undefined : (scalarText(value) ?? refuse(name, 'expected a string'))
}

/**
 * Reads a boolean field. Also accepts 0, 1 and the strings that Go parses as booleans. An empty string is false, as in
 * Vault.
 */
export function boolField(data: JsonObject, name: string): boolean | undefined {
  const value = fieldOf(data, name)
  if (value === undefined) return undefined
  if (value === '') return false
  return parseBoolean(scalarText(value) ?? '') ?? refuse(name, 'expected a boolean')
}

/** Reads an integer field, given as a number or a decimal string. An empty string (`?version=`) is 0, as in Vault. */
export function intField(data: JsonObject, name: string): number | undefined {
  const value = fieldOf(data, name)
  if (value === undefined || value === '') return value === '' ? 0 : undefined
  return wholeNumber(value) ?? refuse(name, 'expected an integer')
}

/**
 * Reads a non-negative duration as whole seconds. Accepts a number, a numeric string or a string such as `1h30m` or
 * `7d`. An empty string is 0.
 */
export function durationField(data: JsonObject, name: string): number | undefined {
  const seconds = signedDurationField(data, name)
  return seconds !== undefined && seconds < 0 ? refuse(name, 'expected a non-negative duration') : seconds
}

/**
 * Like `durationField`, but allows negative values. Used by endpoints that reject negative values with their own error
 * message.
 */
export function signedDurationField(data: JsonObject, name: string): number | undefined {
  const value = fieldOf(data, name)
  if (value === undefined || value === '') return value === '' ? 0 : undefined
  const text = scalarText(value)
  const seconds = text === undefined || typeof value === 'boolean' ? undefined : signedSeconds(text)
  // A value such as `1.5`, which has a fraction but no unit, is also rejected because it is probably a mistake.
  return seconds === undefined ? refuse(name, 'expected a duration') : Math.trunc(seconds) + 0
}

/**
 * Reads an object field. As in Vault, an empty list counts as an empty object, because PHP serializes empty objects
 * that way.
 */
export function objectField(data: JsonObject, name: string): JsonObject | undefined {
  const value = fieldOf(data, name)
  if (value === undefined) return undefined
  if (Array.isArray(value) && value.length === 0) return Object.create(null) as JsonObject
  return isObject(value) ? value : refuse(name, 'expected an object')
}

/**
 * Reads a list of strings, given as a list or a comma-separated string. Elements are trimmed, and an empty string is an
 * empty list.
 */
export function stringListField(data: JsonObject, name: string): string[] | undefined {
  const value = fieldOf(data, name)
  if (value === undefined) return undefined
  if (Array.isArray(value)) {
    return value.map((element) => (scalarText(plain(element)) ?? refuse(name, 'expected a list of strings')).trim())
  }
  const text = scalarText(value) ?? refuse(name, 'expected a list of strings')
  return text === '' ? [] : text.split(',').map((element) => element.trim())
}

/**
 * Reads a string map, given as an object or a list of `key=value` strings. The result has no prototype, so any key is
 * safe (security statement S55).
 */
export function stringMapField(data: JsonObject, name: string): Record<string, string> | undefined {
  const value = fieldOf(data, name)
  if (value === undefined) return undefined
  const wrong = (): LogicalError => conversionError(name, 'expected a map of strings')
  const map = Object.create(null) as Record<string, string>
  if (Array.isArray(value)) {
    for (const element of value) {
      const text = plain(element)
      const equals = typeof text === 'string' ? text.indexOf('=') : -1
      if (typeof text !== 'string' || equals === -1) throw wrong()
      map[text.slice(0, equals)] = text.slice(equals + 1)
    }
    return map
  }
  if (!isObject(value)) throw wrong()
  for (const [key, element] of Object.entries(value)) {
    const text = scalarText(plain(element))
    if (text === undefined) throw wrong()
    map[key] = text
  }
  return map
}

type PlainValue = Exclude<JsonValue, RawJson>

function fieldOf(data: JsonObject, name: string): Exclude<PlainValue, null> | undefined {
  const value = Object.hasOwn(data, name) ? data[name] : undefined
  return value === undefined ? undefined : (plain(value) ?? undefined)
}

function plain(value: JsonValue): PlainValue {
  let inner = value
  while (inner instanceof RawJson) inner = inner.value()
  return inner
}

function scalarText(value: PlainValue): string | undefined {
  if (typeof value === 'string') return value
  if (value instanceof ExactNumber) return value.text
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : undefined
}

function wholeNumber(value: PlainValue): number | undefined {
  const text = typeof value === 'boolean' ? undefined : scalarText(value)
  if (text === undefined || !/^[+-]?\d+$/.test(text)) return undefined
  const number = Number(text)
  // Adding 0 turns `-0` into 0, so that it is never printed as `-0`.
  return Number.isSafeInteger(number) ? number + 0 : undefined
}

function signedSeconds(text: string): number | undefined {
  if (!text.startsWith('-')) return parseDurationSeconds(text)
  const seconds = parseDurationSeconds(text.slice(1))
  return seconds === undefined ? undefined : 0 - seconds
}

function isObject(value: PlainValue): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof ExactNumber)
}

function conversionError(name: string, reason: string): LogicalError {
  return invalidRequest(`Field validation failed: error converting input for field ${JSON.stringify(name)}: ${reason}`)
}

function refuse(name: string, reason: string): never {
  throw conversionError(name, reason)
}
