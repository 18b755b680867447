/** The `after` and `limit` pagination fields of list and scan requests, as in OpenBao. */
import type { JsonObject } from '../../base/json/json.ts'
import { intField, stringField } from './fields.ts'

/**
 * Reads the `after` and `limit` fields. If `limit` is negative or `max`, it is returned as 0, which means no limit.
 * Clients send `max` to request as many keys as their policy allows.
 */
export function pageFields(data: JsonObject): { readonly after: string; readonly limit: number } {
  const limit = data['limit'] === 'max' ? 0 : (intField(data, 'limit') ?? 0)
  return { after: stringField(data, 'after') ?? '', limit: Math.max(0, limit) }
}

/**
 * Applies a policy's `pagination_limit` to the fields of a list request (security statement S31). If `limit` is
 * missing, empty, 0 or `max`, it is set to the policy's limit. A request for more than the policy's limit is rejected,
 * as in OpenBao.
 *
 * @returns `undefined` if the request must be rejected
 */
export function boundedPageFields(data: JsonObject | undefined, bound: number): JsonObject | undefined {
  const fields = Object.assign(Object.create(null) as JsonObject, data)
  const { limit = null } = fields
  const text = typeof limit === 'string' || typeof limit === 'number' ? String(limit) : ''
  const wanted =
    limit === null || limit === 'max' || limit === '' ? 0 : /^\d{1,15}$/.test(text) ? Number(text) : undefined
  if (wanted === undefined || wanted > bound) return undefined
  fields['limit'] = wanted === 0 ? bound : wanted
  return fields
}
