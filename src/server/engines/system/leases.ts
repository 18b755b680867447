/**
 * `sys/leases` and its legacy aliases (`sys/renew`, `sys/revoke`, ...). They share one route table, so an alias gets
 * the same checks as its `sys/leases` path (security statement S17). Leases are implemented in `token/leases.ts`.
 */
import {
  invalidRequest,
  type JsonObject,
  type LogicalRequest,
  type LogicalResponse,
  type PathParameters,
  type Route,
  type TokenEntry,
} from '../../logical/index.ts'
import { formatInstant } from '../../logical/duration.ts'
import { stringField } from '../../logical/fields.ts'
import type { LeasePort, SystemHost } from './host.ts'

/** Lease paths that require sudo, because they list or revoke other clients' leases. */
export const LEASE_SUDO: RegExp =
  /^(?:leases(?:\/count)?|leases\/lookup\/.*|(?:leases\/)?revoke-(?:prefix|force)(?:\/.*)?)$/

export function leaseRoutes({ leases, now }: SystemHost): Route[] {
  return [
    {
      pattern: /leases/,
      operations: { read: (request) => irrevocable(request, { leases: [] }) },
    },
    {
      pattern: /leases\/count/,
      operations: { read: (request) => irrevocable(request, { counts: {} }) },
    },
    {
      pattern: /leases\/lookup/,
      operations: { update: (request) => lookup(leases, request, now()) },
    },
    {
      pattern: /leases\/lookup\/(?<prefix>.*)/,
      operations: {
        list: async (_, { prefix = '' }) => ({ kind: 'list', keys: await leases.namesBelow(prefix) }),
      },
    },
    {
      pattern: /(?:leases\/)?renew(?:\/(?<url_lease_id>.+))?/,
      operations: { update: (request, parameters) => renew(leases, leaseId(request, parameters)) },
    },
    {
      pattern: /(?:leases\/)?revoke(?:\/(?<url_lease_id>.+))?/,
      operations: {
        update: async (request, parameters) => {
          await leases.revoke(leaseId(request, parameters))
          return { kind: 'none' }
        },
      },
    },
    {
      // In Vault, `revoke-force` drops a lease even if the lease's backend fails to revoke it. Such a failure cannot
      // happen on this server, so `revoke-force` behaves the same as `revoke-prefix`.
      pattern: /(?:leases\/)?revoke-(?:prefix|force)\/(?<prefix>.+?)\/?/,
      operations: {
        update: async (_, { prefix = '' }) => {
          await leases.revokeBelow(prefix)
          return { kind: 'none' }
        },
      },
    },
    {
      pattern: /leases\/tidy/,
      operations: {
        update: async () => {
          await leases.tidy()
          return { kind: 'accepted', warnings: ['Tidy operation successfully started.'] }
        },
      },
    },
  ]
}

/** Returns the request's lease ID. An ID in the URL takes precedence over one in the body. */
function leaseId({ data }: LogicalRequest, { url_lease_id: id }: PathParameters): string {
  const leaseId = id ?? stringField(data, 'lease_id') ?? ''
  if (leaseId === '') throw invalidRequest('lease_id must be specified')
  return leaseId
}

function lookup(leases: LeasePort, request: LogicalRequest, now: number): LogicalResponse {
  const id = leaseId(request, {})
  const entry = leases.find(id)
  if (entry === undefined) throw invalidRequest('invalid lease')
  return { kind: 'data', data: leaseData(id, entry, now) }
}

function leaseData(id: string, entry: TokenEntry, now: number): JsonObject {
  const { creationTime, expireTime, lastRenewal, renewable } = entry
  return {
    id,
    issue_time: formatInstant(creationTime),
    expire_time: expireTime === null ? null : formatInstant(expireTime),
    last_renewal: lastRenewal === null ? null : formatInstant(lastRenewal),
    renewable,
    ttl: expireTime === null ? 0 : Math.max(0, Math.floor((expireTime - now) / 1000)),
  }
}

/** Always fails: every lease on this server belongs to a token, and tokens are renewed through `auth/token`. */
function renew(leases: LeasePort, id: string): never {
  throw invalidRequest(
    leases.find(id) === undefined ? 'lease not found' : 'tokens cannot be renewed through this endpoint',
  )
}

/** Reports irrevocable leases. There are never any, because revoking a token involves only the local store. */
function irrevocable({ data }: LogicalRequest, none: JsonObject): LogicalResponse {
  if (stringField(data, 'type') !== 'irrevocable') return { kind: 'none' }
  return { kind: 'data', data: { lease_count: 0, ...none } }
}
