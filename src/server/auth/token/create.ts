/**
 * Validates token creation requests: `auth/token/create` and `create-orphan`.
 *
 * Pure: takes the request and the caller's token, and returns the token to create. Checks run in Vault's order, and the
 * first failure is returned. A child token normally has no more privileges than its parent. Extra privileges require
 * sudo on the path (security statement S39).
 */
import { invalidRequest, type JsonObject, type TokenEntry } from '../../logical/index.ts'
import {
  boolField,
  intField,
  signedDurationField,
  stringField,
  stringListField,
  stringMapField,
} from '../../logical/fields.ts'
import {
  calculateTtl,
  DEFAULT,
  isRoot,
  type LeaseTtl,
  type NewToken,
  refuseUnassignable,
  sanitizePolicies,
  withDefault,
} from '../../token/index.ts'

export interface CreationRequest {
  readonly data: JsonObject
  readonly caller: TokenEntry
  /** True if the caller is root or has the `sudo` capability on this path. */
  readonly sudo: boolean
  /** The full request path, for example `auth/token/create`. */
  readonly path: string
  /** True if the request path is `create-orphan`. */
  readonly orphan: boolean
}

export interface TokenCreationContext {
  readonly policyExists: (name: string) => boolean
  readonly leaseTtl: LeaseTtl
  readonly now: number
}

export interface PlannedCreation {
  readonly token: NewToken
  readonly warnings: readonly string[]
}

/**
 * Validates a creation request and returns the token to create.
 * @throws {LogicalError} 400 if the request is invalid or asks for more than the caller is allowed
 */
export function planCreation(request: CreationRequest, context: TokenCreationContext): PlannedCreation {
  const { data, caller, sudo } = request
  if (caller.type === 'batch') throw invalidRequest('batch tokens cannot create more tokens')
  if (caller.numUses !== 0) throw invalidRequest('restricted use token cannot generate child tokens')
  const type = readType(data)
  const wantedUses = intField(data, 'num_uses') ?? 0
  if (wantedUses < 0) throw invalidRequest('number of uses cannot be negative')
  const text = readCustomId(data, sudo)
  const noDefaultPolicy = boolField(data, 'no_default_policy') ?? false
  const policies = decidePolicies(data, request, noDefaultPolicy)
  const root = isRoot(policies)
  if (root && type === 'batch') throw invalidRequest('batch tokens cannot be root tokens')
  const orphan = decideOrphan(data, request)
  const { ttl, explicitMaxTtl, period } = readDurations(data, sudo)
  const endless = root && ttl === 0 && period === 0 && explicitMaxTtl === 0
  if (endless && caller.expireTime !== null) {
    throw invalidRequest('expiring root tokens cannot create non-expiring root tokens')
  }
  if ((stringField(data, 'entity_alias') ?? '') !== '')
    throw invalidRequest("'entity_alias' is only allowed in combination with token role")
  const lease = endless ? { seconds: 0, warnings: [] } : leaseOf({ ttl, explicitMaxTtl, period }, context)
  const mayRenew = boolField(data, 'renewable') ?? true
  const token: NewToken = {
    type,
    parent: orphan ? undefined : caller,
    policies,
    path: request.path,
    meta: stringMapField(data, 'meta') ?? null,
    displayName: displayName(stringField(data, 'display_name') ?? ''),
    numUses: wantedUses,
    ttl: lease.seconds,
    explicitMaxTtl,
    period,
    renewable: type === 'service' && lease.seconds > 0 && mayRenew,
    boundCidrs: caller.boundCidrs,
    entityId: orphan ? '' : caller.entityId,
    noDefaultPolicy,
    ...(text === undefined ? {} : { text }),
  }
  const missing = policies.filter((name) => name !== 'root' && !context.policyExists(name))
  const warnings = [
    ...lease.warnings,
    ...(text === undefined ? [] : ['a custom token ID is easier to guess than a generated one']),
    ...missing.map((name) => `Policy ${JSON.stringify(name)} does not exist`),
  ]
  return { token, warnings }
}

function readType(data: JsonObject): 'service' | 'batch' {
  const type = stringField(data, 'type') ?? ''
  if (type === '' || type === 'service') return 'service'
  if (type !== 'batch') throw invalidRequest("invalid 'token_type' value")
  // The fields that a batch token cannot have. `renewable` is ignored instead of rejected, because the Vault CLI always
  // sends it.
  const refused: readonly (readonly [string, boolean])[] = [
    ['explicit_max_ttl', (signedDurationField(data, 'explicit_max_ttl') ?? 0) !== 0],
    ['num_uses', (intField(data, 'num_uses') ?? 0) !== 0],
    ['period', (signedDurationField(data, 'period') ?? 0) !== 0],
    ['id', (stringField(data, 'id') ?? '') !== ''],
  ]
  const field = refused.find(([, set]) => set)?.[0]
  if (field !== undefined) throw invalidRequest(`batch tokens cannot have ${JSON.stringify(field)} set`)
  return 'batch'
}

function readCustomId(data: JsonObject, sudo: boolean): string | undefined {
  const id = stringField(data, 'id') ?? ''
  if (id === '') return undefined
  if (!sudo) throw invalidRequest('root or sudo privileges required to specify token id')
  const prefix = ['hvs.', 's.'].find((candidate) => id.startsWith(candidate))
  if (prefix !== undefined) throw invalidRequest(`custom token ID cannot have the '${prefix}' prefix`)
  if (id.includes('.')) throw invalidRequest("custom token ID cannot have a '.' in the value")
  return id
}

function decidePolicies(data: JsonObject, request: CreationRequest, noDefaultPolicy: boolean): readonly string[] {
  const { caller } = request
  const wanted = sanitizePolicies(stringListField(data, 'policies') ?? [])
  const policies = policiesOfChild(wanted, request, noDefaultPolicy)
  // No policies are added after this point, so these checks cover everything that the token will have.
  refuseUnassignable(policies)
  if (isRoot(policies) && !isRoot(caller.policies)) {
    throw invalidRequest('root tokens may not be created without parent token being root')
  }
  return noDefaultPolicy ? policies.filter((name) => name !== DEFAULT) : policies
}

function policiesOfChild(
  wanted: readonly string[],
  { caller, sudo }: CreationRequest,
  noDefaultPolicy: boolean,
): readonly string[] {
  if (wanted.length === 0) return caller.policies
  if (!sudo && wanted.some((name) => !caller.policies.includes(name))) {
    throw invalidRequest('child policies must be subset of parent')
  }
  // `default` is treated like any other policy: a caller that lacks `default` cannot grant it to a child token.
  const mayHaveDefault = sudo || caller.policies.includes(DEFAULT)
  return noDefaultPolicy || !mayHaveDefault ? wanted : withDefault(wanted)
}

function decideOrphan(data: JsonObject, { orphan, sudo }: CreationRequest): boolean {
  const wanted = orphan || (boolField(data, 'no_parent') ?? false)
  if (wanted && !sudo) throw invalidRequest('root or sudo privileges required to create orphan token')
  return wanted
}

interface Durations {
  readonly ttl: number
  readonly explicitMaxTtl: number
  readonly period: number
}

function readDurations(data: JsonObject, sudo: boolean): Durations {
  const period = signedDurationField(data, 'period') ?? 0
  if (period > 0 && !sudo) throw invalidRequest('root or sudo privileges required to create periodic token')
  const ttl = signedDurationField(data, 'ttl') ?? signedDurationField(data, 'lease') ?? 0
  const explicitMaxTtl = signedDurationField(data, 'explicit_max_ttl') ?? 0
  if (ttl < 0) throw invalidRequest('ttl must be positive')
  if (explicitMaxTtl < 0) throw invalidRequest('explicit_max_ttl must be positive')
  if (period < 0) throw invalidRequest('period must be positive')
  return { ttl, explicitMaxTtl, period }
}

function leaseOf(
  { ttl, explicitMaxTtl, period }: Durations,
  { leaseTtl, now }: TokenCreationContext,
): ReturnType<typeof calculateTtl> {
  return calculateTtl({
    increment: ttl,
    backendTtl: 0,
    period,
    backendMaxTtl: 0,
    explicitMaxTtl,
    mount: leaseTtl,
    issuedAt: now,
    now,
  })
}

function displayName(wanted: string): string {
  return wanted === '' ? 'token' : `token-${wanted}`.replace(/[^\w-]/g, '-').replace(/-$/, '')
}
