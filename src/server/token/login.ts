/**
 * Derives the properties of a new token from the result of a successful login (security statements S3 and S19). Pure.
 */
import { invalidRequest } from '../logical/errors.ts'
import type { AuthGrant } from '../logical/logical.ts'
import type { NewToken } from './new-token.ts'
import { isRoot, refuseUnassignable, sanitizePolicies, withDefault } from './policies.ts'
import { calculateTtl, type LeaseTtl } from './ttl.ts'

export interface LoginOptions {
  /** The request's path: `auth/approle/login`. */
  readonly path: string
  /** The auth mount's path, such as `auth/approle/`. */
  readonly mountPoint: string
  /** Effective lease TTLs of the mount. */
  readonly ttl: LeaseTtl
  /** The token type configured on the mount (`default-batch`, `service`, ...), if any. */
  readonly tokenType?: string
  /**
   * Returns the entity ID of the client that is logging in. Called only after the login result has been validated
   * (security statement S19). If this function is omitted, the token has no entity.
   */
  readonly entity?: () => string | Promise<string>
}

export interface PlannedToken {
  readonly token: NewToken
  readonly warnings: readonly string[]
}

/** @throws {LogicalError} 400 if the auth method requests a token that logins must not create, such as a root token */
export function planLogin(grant: AuthGrant, options: LoginOptions, now: number): PlannedToken {
  const granted = sanitizePolicies(grant.policies)
  if (isRoot(granted)) throw invalidRequest('auth methods cannot create root tokens')
  refuseUnassignable(granted)
  const type = typeOf(grant.tokenType, options.tokenType ?? '')
  if (type === 'batch') refuseBatch(grant)
  const { seconds, warnings } = calculateTtl({
    increment: 0,
    backendTtl: grant.ttl,
    period: grant.period,
    backendMaxTtl: grant.maxTtl,
    explicitMaxTtl: grant.explicitMaxTtl,
    mount: options.ttl,
    issuedAt: now,
    now,
  })
  const token: NewToken = {
    type,
    parent: undefined,
    policies: grant.noDefaultPolicy ? granted : withDefault(granted),
    path: options.path,
    meta: grant.metadata,
    displayName: displayNameOf(options.mountPoint, grant.displayName),
    numUses: grant.numUses,
    ttl: seconds,
    explicitMaxTtl: grant.explicitMaxTtl,
    period: grant.period,
    renewable: type === 'service' && grant.renewable,
    boundCidrs: grant.boundCidrs,
    entityId: '',
    noDefaultPolicy: grant.noDefaultPolicy,
  }
  return { token, warnings }
}

/**
 * Builds a display name such as `approle` or `userpass-bob`. For a mount at `auth/people/here/`, the result is
 * `people-here-bob`.
 */
function displayNameOf(mountPoint: string, name: string): string {
  const mount = mountPoint
    .replace(/^auth\//, '')
    .replace(/\/$/, '')
    .replaceAll('/', '-')
  return name === '' ? mount : `${mount}-${name}`
}

/**
 * Chooses the token type. If the mount's token type is `service` or `batch`, that type is always used. A `default-…`
 * type on the mount is a fallback for roles that do not set a type.
 */
function typeOf(role: AuthGrant['tokenType'], mount: string): 'service' | 'batch' {
  if (mount === 'service' || mount === 'batch') return mount
  if (role !== 'default') return role
  return mount === 'default-batch' ? 'batch' : 'service'
}

function refuseBatch(grant: AuthGrant): void {
  const limited: readonly (readonly [string, boolean])[] = [
    ['num_uses', grant.numUses !== 0],
    ['period', grant.period > 0],
  ]
  const field = limited.find(([, set]) => set)?.[0]
  if (field !== undefined) throw invalidRequest(`batch tokens cannot have ${JSON.stringify(field)} set`)
}
