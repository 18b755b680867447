/** JSON Merge Patch (RFC 7396) and subkey extraction for documents. Pure: the inputs are never modified. */
import { ExactNumber, type JsonObject, type JsonValue, RawJson } from '../../../base/json/index.ts'

/** Objects are merged, null removes a member, and any other value replaces the target. */
function mergePatch(target: JsonValue, patch: JsonValue): JsonValue {
  return isObject(patch) ? mergeObject(isObject(target) ? target : emptyObject(), patch) : patch
}

export function mergeObject(target: JsonObject, patch: JsonObject): JsonObject {
  const merged = Object.assign(emptyObject(), target)
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete merged[name]
    else merged[name] = mergePatch(merged[name] ?? null, value)
  }
  return merged
}

/**
 * Returns a document's keys with every value replaced by null. Descends `depth` levels into objects (0 means all).
 * Lists, empty objects and deeper levels also become null, so no value can leak.
 */
export function subkeysOf(document: JsonObject, depth: number): JsonObject {
  const keys = emptyObject()
  for (const [name, value] of Object.entries(document)) {
    const follow = depth !== 1 && isObject(value) && Object.keys(value).length > 0
    keys[name] = follow ? subkeysOf(value, Math.max(0, depth - 1)) : null
  }
  return keys
}

export function isObject(value: JsonValue): value is JsonObject {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  return !(value instanceof ExactNumber) && !(value instanceof RawJson)
}

function emptyObject(): JsonObject {
  return Object.create(null) as JsonObject
}
