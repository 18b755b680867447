/**
 * Calculates token TTLs the way Vault does. Pure. Durations are in whole seconds and times in Unix milliseconds.
 * Increments are measured from now, and maximum TTLs are measured from the time of issue.
 */
import { shortDuration } from '../logical/duration.ts'
import { invalidRequest } from '../logical/errors.ts'

export interface LeaseTtl {
  readonly default: number
  readonly max: number
}

export interface TtlRequest {
  /** The TTL requested by the caller. 0 or less means not specified. */
  readonly increment: number
  /** The TTL set on the role or token. 0 uses the mount's default. */
  readonly backendTtl: number
  /** The period of a periodic token, or 0 for other tokens. */
  readonly period: number
  /** The maximum TTL set by the auth method, or 0 if not set. */
  readonly backendMaxTtl: number
  /** The token's explicit maximum TTL, or 0 if not set. */
  readonly explicitMaxTtl: number
  /** The mount's effective lease TTLs. */
  readonly mount: LeaseTtl
  readonly issuedAt: number
  readonly now: number
}

export interface Ttl {
  /** At least 1. */
  readonly seconds: number
  readonly warnings: readonly string[]
}

/** @throws {LogicalError} 400 if the maximum TTL has already passed */
export function calculateTtl(request: TtlRequest): Ttl {
  return request.period > 0 ? periodicTtl(request) : limitedTtl(request)
}

/**
 * Calculates a periodic token's TTL. The period is capped at the mount's maximum TTL. The token can be renewed
 * indefinitely unless it has an explicit maximum TTL.
 */
function periodicTtl({ period, mount, explicitMaxTtl, issuedAt, now }: TtlRequest): Ttl {
  const capped = Math.min(period, mount.max)
  const warnings = period > mount.max ? [exceeded('period', period, 'period', mount.max)] : []
  const seconds = explicitMaxTtl > 0 ? Math.min(capped, secondsUntil(issuedAt + explicitMaxTtl * 1000, now)) : capped
  return requirePositiveTtl(seconds, warnings)
}

function limitedTtl(request: TtlRequest): Ttl {
  const { mount, issuedAt, now } = request
  const max = [request.backendMaxTtl, request.explicitMaxTtl].reduce(
    (limit, own) => (own > 0 && own < limit ? own : limit),
    mount.max,
  )
  const wanted = request.increment > 0 ? request.increment : request.backendTtl > 0 ? request.backendTtl : mount.default
  const left = secondsUntil(issuedAt + max * 1000, now)
  if (wanted <= left) return requirePositiveTtl(wanted, [])
  // Include the warning about a capped TTL only if a specific TTL was requested.
  const asked = request.increment > 0 || request.backendTtl > 0
  return requirePositiveTtl(left, asked ? [exceeded('TTL', wanted, 'TTL', left)] : [])
}

/** Rejects a TTL below one second, because it would make clients renew in a tight loop. */
function requirePositiveTtl(seconds: number, warnings: readonly string[]): Ttl {
  if (seconds < 1) throw invalidRequest('past the max TTL, cannot renew')
  return { seconds, warnings }
}

function secondsUntil(time: number, now: number): number {
  return Math.floor((time - now) / 1000)
}

function exceeded(what: string, wanted: number, value: string, limit: number): string {
  return `${what} of "${shortDuration(wanted)}" exceeded the effective max_ttl of "${shortDuration(limit)}"; ${value} value is capped accordingly`
}
