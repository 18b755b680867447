/**
 * Parses the request fields specific to this engine. Error messages never include a submitted value
 * (security statement S10).
 */
import { ExactNumber, type JsonValue } from '../../../base/json/index.ts'
import { intField, objectField } from '../../logical/fields.ts'
import { invalidRequest, type JsonObject } from '../../logical/index.ts'
import type { Cas } from './versions.ts'

/**
 * Returns the version that the request asks for. If the request has no positive version number, returns 0, which means
 * the latest version.
 */
export function versionParameter(data: JsonObject): number {
  const version = data['version']
  return version === undefined ? 0 : Math.max(0, intField(data, 'version') ?? 0)
}

/** Parses `options.cas`. A non-integer value is rejected, because ignoring it would silently disable check-and-set. */
export function casParameter(data: JsonObject): Cas {
  const options = objectField(data, 'options')
  if (options === undefined || !Object.hasOwn(options, 'cas')) return { kind: 'unset' }
  const version = wholeNumber(options['cas'])
  if (version === undefined) throw invalidRequest('error parsing check-and-set parameter')
  return { kind: 'expect', version }
}

/**
 * Parses `versions`: a list of integers, one integer, or a comma-separated string. Returns an empty list if it is
 * omitted.
 */
export function versionsParameter(data: JsonObject): readonly number[] {
  return itemsOf(data['versions'] ?? null).map((item) => {
    const version = wholeNumber(item)
    if (version !== undefined) return version
    throw invalidRequest(
      'Field validation failed: error converting input for field "versions": not a list of whole numbers',
    )
  })
}

function itemsOf(value: JsonValue): readonly JsonValue[] {
  if (value === null) return []
  if (Array.isArray(value)) return value
  if (typeof value !== 'string') return [value]
  return value.split(',').filter((part) => part.trim() !== '')
}

function wholeNumber(value: JsonValue | undefined): number | undefined {
  const text = value instanceof ExactNumber ? value.text : value
  if (typeof text === 'number') return Number.isSafeInteger(text) ? text : undefined
  if (typeof text !== 'string' || !/^\s*[+-]?\d{1,15}\s*$/.test(text)) return undefined
  return Number(text)
}
