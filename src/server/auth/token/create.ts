/**
 * Validates token creation requests: `auth/token/create`, `create-orphan` and `create/:role`.
 *
 * Pure: takes the request and the caller's token, and returns the token to create. Checks run in Vault's order, and the
 * first failure is returned. A child token normally has no more privileges than its parent. Extra privileges require
 * either sudo on the path or a token role that allows them (security statement S39).
 */
import { type Fields, invalidRequest, type JsonObject, type TokenEntry } from '../../logical/index.ts'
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
import { matchesAny, policiesThroughRole, restrictsPolicies } from './role-policies.ts'
import type { RoleTokenType, TokenRole } from './role.ts'

export interface CreationRequest {
  readonly data: JsonObject
  readonly caller: TokenEntry
  /** True if the caller is root or has the `sudo` capability on this path. */
  readonly sudo: boolean
  /** The full request path, for example `auth/token/create`. */
  readonly path: string
  /** True if the request path is `create-orphan`. */
  readonly orphan: boolean
  /** The role name from `create/:role`, if any. */
  readonly roleName?: string
}

export interface TokenCreationContext {
  readonly policyExists: (name: string) => boolean
  readonly roleNamed: (name: string) => TokenRole | undefined
  readonly leaseTtl: LeaseTtl
  readonly now: number
}

export interface PlannedCreation {
  readonly token: NewToken
  /**
   * The lowercase name of an entity alias. The new token belongs to that alias's entity. If `undefined`,
   * `token.entityId` is used.
   */
  readonly entityAlias: string | undefined
  readonly warnings: readonly string[]
}

/** The request fields that `planCreation` accepts. */
export const CREATION_FIELDS: Fields = {
  id: { type: 'string', about: 'A custom token ID. Requires sudo.' },
  type: { type: 'string', about: 'The token type: `service` or `batch`.' },
  policies: { type: 'list', about: "The token's policies. Defaults to the caller's policies." },
  meta: { type: 'map', about: 'Key-value metadata to attach to the token. Also written to the audit log.' },
  display_name: { type: 'string', about: "The token's display name in the audit log." },
  num_uses: { type: 'int', about: 'Number of requests allowed with the token. 0 means unlimited.' },
  ttl: { type: 'duration', about: "The token's TTL. 0 means the mount's default." },
  lease: { type: 'duration', about: 'Deprecated: use ttl.', deprecated: true },
  explicit_max_ttl: {
    type: 'duration',
    about: "A hard limit on the token's lifetime, including renewals. 0 means no limit.",
  },
  period: {
    type: 'duration',
    about: 'Creates a periodic token: each renewal resets its TTL to this value. Requires sudo.',
  },
  renewable: { type: 'bool', about: 'Whether the token can be renewed.' },
  no_parent: { type: 'bool', about: 'Creates an orphan token. Requires sudo.' },
  no_default_policy: { type: 'bool', about: 'Omits the `default` policy.' },
  entity_alias: { type: 'string', about: 'The entity alias to associate with the token. Must be allowed by the role.' },
}

/**
 * Validates a creation request and returns the token to create.
 * @throws {LogicalError} 400 if the request is invalid or asks for more than the caller is allowed
 */
export function planCreation(request: CreationRequest, context: TokenCreationContext): PlannedCreation {
  const { data, caller, sudo } = request
  if (caller.type === 'batch') throw invalidRequest('batch tokens cannot create more tokens')
  if (caller.numUses !== 0) throw invalidRequest('restricted use token cannot generate child tokens')
  const role = findRole(request, context)
  const type = readType(data, role)
  const wantedUses = intField(data, 'num_uses') ?? 0
  if (wantedUses < 0) throw invalidRequest('number of uses cannot be negative')
  const text = readCustomId(data, sudo)
  const noDefaultPolicy = boolField(data, 'no_default_policy') ?? false
  const policies = decidePolicies(data, request, { role, noDefaultPolicy })
  const root = isRoot(policies)
  if (root && type === 'batch') throw invalidRequest('batch tokens cannot be root tokens')
  const orphan = role === undefined ? decideOrphan(data, request) : role.orphan
  const { ttl, explicitMaxTtl, period, warnings: lesser } = limitByRole(readDurations(data, sudo), type, role)
  const endless = root && ttl === 0 && period === 0 && explicitMaxTtl === 0
  if (endless && caller.expireTime !== null) {
    throw invalidRequest('expiring root tokens cannot create non-expiring root tokens')
  }
  const entityAlias = readEntityAlias(stringField(data, 'entity_alias') ?? '', role)
  const lease = endless ? { seconds: 0, warnings: [] } : leaseOf({ ttl, explicitMaxTtl, period }, context)
  const mayRenew = (boolField(data, 'renewable') ?? true) && role?.renewable !== false
  const token: NewToken = {
    type,
    parent: orphan ? undefined : caller,
    policies,
    path: role === undefined || role.pathSuffix === '' ? request.path : `${request.path}/${role.pathSuffix}`,
    meta: stringMapField(data, 'meta') ?? null,
    displayName: displayName(stringField(data, 'display_name') ?? ''),
    // Batch tokens are not stored, so their uses cannot be counted.
    numUses: type === 'batch' ? 0 : lesserLimit(wantedUses, role?.numUses ?? 0),
    ttl: lease.seconds,
    explicitMaxTtl,
    period,
    renewable: type === 'service' && lease.seconds > 0 && mayRenew,
    boundCidrs: role === undefined || role.boundCidrs.length === 0 ? caller.boundCidrs : role.boundCidrs,
    entityId: orphan ? '' : caller.entityId,
    noDefaultPolicy,
    ...(role === undefined ? {} : { role: role.name }),
    ...(text === undefined ? {} : { text }),
  }
  const missing = policies.filter((name) => name !== 'root' && !context.policyExists(name))
  const warnings = [
    ...lesser,
    ...lease.warnings,
    ...(text === undefined ? [] : ['a custom token ID is easier to guess than a generated one']),
    ...missing.map((name) => `Policy ${JSON.stringify(name)} does not exist`),
  ]
  return { token, entityAlias, warnings }
}

function findRole({ roleName }: CreationRequest, { roleNamed }: TokenCreationContext): TokenRole | undefined {
  if (roleName === undefined) return undefined
  const role = roleNamed(roleName)
  if (role === undefined) throw invalidRequest(`unknown role ${roleName}`)
  return role
}

/** The type of token to issue, indexed by the role's `token_type` and then by the type that the caller requested. */
const EFFECTIVE_TOKEN_TYPE: Readonly<Record<RoleTokenType, (wanted: string) => string>> = {
  service: () => 'service',
  batch: () => 'batch',
  'default-service': (wanted) => wanted,
  'default-batch': (wanted) => (wanted === '' ? 'batch' : wanted),
}

function readType(data: JsonObject, role: TokenRole | undefined): 'service' | 'batch' {
  const wanted = stringField(data, 'type') ?? ''
  const type = role === undefined ? wanted : EFFECTIVE_TOKEN_TYPE[role.type](wanted)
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

interface PolicyTerms {
  readonly role: TokenRole | undefined
  readonly noDefaultPolicy: boolean
}

function decidePolicies(data: JsonObject, request: CreationRequest, terms: PolicyTerms): readonly string[] {
  const { caller } = request
  const wanted = sanitizePolicies(stringListField(data, 'policies') ?? [])
  const { role, noDefaultPolicy } = terms
  const policies =
    role !== undefined && restrictsPolicies(role)
      ? policiesThroughRole(role, { wanted, ofParent: caller.policies, noDefaultPolicy })
      : policiesOfChild(wanted, request, terms)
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
  { role, noDefaultPolicy }: PolicyTerms,
): readonly string[] {
  if (wanted.length === 0) return caller.policies
  if (!sudo && wanted.some((name) => !caller.policies.includes(name))) {
    throw invalidRequest('child policies must be subset of parent')
  }
  // `default` is treated like any other policy: a caller that lacks `default` cannot grant it to a child token.
  const mayHaveDefault = sudo || caller.policies.includes(DEFAULT)
  const leavesOut = noDefaultPolicy || role?.noDefaultPolicy === true
  return leavesOut || !mayHaveDefault ? wanted : withDefault(wanted)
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

/**
 * Applies the role's limits. If both the role and the caller set a limit, the lower one wins. Does not apply to batch
 * tokens.
 */
function limitByRole(
  wanted: Durations,
  type: 'service' | 'batch',
  role: TokenRole | undefined,
): Durations & { readonly warnings: readonly string[] } {
  if (role === undefined || type === 'batch') return { ...wanted, warnings: [] }
  const explicitMaxTtl = lesserLimit(wanted.explicitMaxTtl, role.explicitMaxTtl)
  const period = lesserLimit(wanted.period, role.period)
  const conflictWarning = (what: string, own: number, ofRole: number, used: number): string[] =>
    own === 0 || ofRole === 0
      ? []
      : [`${what} specified both during creation call and in role; using the lesser value of ${used} seconds`]
  return {
    ttl: wanted.ttl,
    explicitMaxTtl,
    period,
    warnings: [
      ...conflictWarning('Explicit max TTL', wanted.explicitMaxTtl, role.explicitMaxTtl, explicitMaxTtl),
      ...conflictWarning('Period', wanted.period, role.period, period),
    ],
  }
}

/** Returns the lower of two limits, where 0 means unlimited. */
function lesserLimit(a: number, b: number): number {
  return a === 0 || b === 0 ? a + b : Math.min(a, b)
}

function readEntityAlias(text: string, role: TokenRole | undefined): string | undefined {
  if (text === '') return undefined
  const alias = text.toLowerCase()
  if (role === undefined) throw invalidRequest("'entity_alias' is only allowed in combination with token role")
  if (!matchesAny(role.allowedEntityAliases, alias)) throw invalidRequest("invalid 'entity_alias' value")
  return alias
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
