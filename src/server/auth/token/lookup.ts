/** Builds the response data of the token lookup endpoints. Pure. */
import { formatInstant } from '../../logical/duration.ts'
import type { JsonObject, TokenEntry } from '../../logical/index.ts'

/** `shown` is the token ID to return, or an empty string if the endpoint must not reveal it. */
export function lookupData(entry: TokenEntry, shown: string, now: number): JsonObject {
  const { meta, expireTime } = entry
  return {
    id: shown,
    accessor: entry.accessor,
    policies: [...entry.policies],
    path: entry.path,
    meta: meta === null ? null : Object.assign(Object.create(null) as JsonObject, meta),
    display_name: entry.displayName,
    num_uses: Math.max(0, entry.numUses),
    orphan: entry.orphan,
    creation_time: Math.floor(entry.creationTime / 1000),
    creation_ttl: entry.creationTtl,
    expire_time: expireTime === null ? null : formatInstant(expireTime),
    ttl: expireTime === null ? 0 : Math.max(0, Math.floor((expireTime - now) / 1000)),
    explicit_max_ttl: entry.explicitMaxTtl,
    entity_id: entry.entityId,
    type: entry.type,
    // A token that never expires has no lease, so the lease fields are omitted.
    ...(expireTime === null ? {} : { issue_time: formatInstant(entry.creationTime), renewable: entry.renewable }),
    ...(entry.lastRenewal === null
      ? {}
      : { last_renewal: formatInstant(entry.lastRenewal), last_renewal_time: Math.floor(entry.lastRenewal / 1000) }),
    ...(entry.role === '' ? {} : { role: entry.role }),
    ...(entry.period === 0 ? {} : { period: entry.period }),
    ...(entry.boundCidrs.length === 0 ? {} : { bound_cidrs: [...entry.boundCidrs] }),
  }
}
