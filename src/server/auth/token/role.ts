/**
 * Token roles: the type, storage format, updates from requests, and API representation. Pure.
 *
 *     role/<name>   { "version": 1, "name", "allowedPolicies", "disallowedPolicies", "allowedPoliciesGlob",
 *                     "disallowedPoliciesGlob", "allowedEntityAliases", "orphan", "renewable", "pathSuffix", "period",
 *                     "explicitMaxTtl", "boundCidrs", "noDefaultPolicy", "numUses", "type",
 *                     "deprecated": { "period", "explicitMaxTtl", "boundCidrs" } }
 *
 * Policies and globs are stored trimmed and lowercased, as they are on tokens (security statement S3). See
 * `role-policies.ts` for the policies that a role allows.
 */
import { parseCidrs } from '../../logical/cidr.ts'
import { boolField, durationField, intField, isGiven, stringField, stringListField } from '../../logical/fields.ts'
import { type Fields, invalidRequest, type JsonObject } from '../../logical/index.ts'
import { type LeaseTtl, sanitizePolicies } from '../../token/index.ts'

/** The `default-…` types apply only if the caller does not request a token type. */
export type RoleTokenType = 'service' | 'batch' | 'default-service' | 'default-batch'

/** A token role. Durations are in seconds, and 0 means not set. */
export interface TokenRole {
  readonly name: string
  readonly allowedPolicies: readonly string[]
  readonly disallowedPolicies: readonly string[]
  readonly allowedPoliciesGlob: readonly string[]
  readonly disallowedPoliciesGlob: readonly string[]
  /** Lowercase glob patterns. */
  readonly allowedEntityAliases: readonly string[]
  readonly orphan: boolean
  readonly renewable: boolean
  readonly pathSuffix: string
  readonly period: number
  readonly explicitMaxTtl: number
  readonly boundCidrs: readonly string[]
  readonly noDefaultPolicy: boolean
  /** 0 means unlimited. */
  readonly numUses: number
  readonly type: RoleTokenType
  /**
   * Records which settings were written using their deprecated names. When the role is read, the response also includes
   * those names.
   */
  readonly deprecated: { readonly period: boolean; readonly explicitMaxTtl: boolean; readonly boundCidrs: boolean }
}

const VERSION = 1
const TYPES: readonly RoleTokenType[] = ['service', 'batch', 'default-service', 'default-batch']

/** The request fields that `changeTokenRole` accepts. */
export const TOKEN_ROLE_FIELDS: Fields = {
  allowed_policies: {
    type: 'list',
    about: "Policies that tokens created with this role may have, regardless of the caller's own policies.",
  },
  disallowed_policies: { type: 'list', about: 'Policies that tokens created with this role must not have.' },
  allowed_policies_glob: { type: 'list', about: 'Like allowed_policies, but accepts glob patterns with `*`.' },
  disallowed_policies_glob: {
    type: 'list',
    about: 'Like disallowed_policies, but accepts glob patterns with `*`.',
  },
  allowed_entity_aliases: { type: 'list', about: 'Entity aliases, or glob patterns, that tokens may be created for.' },
  orphan: { type: 'bool', about: 'Whether tokens are created without a parent.' },
  renewable: { type: 'bool', about: 'Whether tokens can be renewed.' },
  path_suffix: {
    type: 'string',
    about: "A suffix added to each token's creation path, so that the tokens can be revoked by prefix.",
  },
  token_period: { type: 'duration', about: 'Creates periodic tokens: each renewal resets the TTL to this value.' },
  period: { type: 'duration', about: 'Deprecated: use token_period.', deprecated: true },
  token_explicit_max_ttl: {
    type: 'duration',
    about: 'A hard limit on token lifetime, including renewals. 0 means no limit.',
  },
  explicit_max_ttl: { type: 'duration', about: 'Deprecated: use token_explicit_max_ttl.', deprecated: true },
  token_bound_cidrs: { type: 'list', about: 'CIDR blocks that are allowed to use the tokens.' },
  bound_cidrs: { type: 'list', about: 'Deprecated: use token_bound_cidrs.', deprecated: true },
  token_no_default_policy: { type: 'bool', about: 'Whether tokens are created without the `default` policy.' },
  token_num_uses: { type: 'int', about: 'Number of requests allowed per token. 0 means unlimited.' },
  token_type: {
    type: 'string',
    about: 'The token type. A type with the `default-` prefix applies only if the caller does not request a type.',
  },
}

const PATH_SUFFIX = /^\w[\w.-]+\w$/

export function newTokenRole(name: string): TokenRole {
  return {
    name,
    allowedPolicies: [],
    disallowedPolicies: [],
    allowedPoliciesGlob: [],
    disallowedPoliciesGlob: [],
    allowedEntityAliases: [],
    orphan: false,
    renewable: true,
    pathSuffix: '',
    period: 0,
    explicitMaxTtl: 0,
    boundCidrs: [],
    noDefaultPolicy: false,
    numUses: 0,
    type: 'default-service',
    deprecated: { period: false, explicitMaxTtl: false, boundCidrs: false },
  }
}

export interface ChangedTokenRole {
  readonly role: TokenRole
  readonly warnings: readonly string[]
}

/**
 * Applies a request to a role. Omitted fields keep their current values. `mount` gives the mount's default and maximum
 * TTL.
 * @throws {LogicalError} 400 for an invalid setting or combination of settings
 */
export function changeTokenRole(data: JsonObject, current: TokenRole, mount: LeaseTtl): ChangedTokenRole {
  const period = renamed(data, 'period')
  const cidrs = renamed(data, 'bound_cidrs')
  const explicitMax = renamed(data, 'explicit_max_ttl')
  const given = stringListField(data, cidrs.field)
  const role: TokenRole = {
    name: current.name,
    allowedPolicies: policyNames(data, 'allowed_policies') ?? current.allowedPolicies,
    disallowedPolicies: lowerCased(data, 'disallowed_policies') ?? current.disallowedPolicies,
    allowedPoliciesGlob: lowerCased(data, 'allowed_policies_glob') ?? current.allowedPoliciesGlob,
    disallowedPoliciesGlob: lowerCased(data, 'disallowed_policies_glob') ?? current.disallowedPoliciesGlob,
    allowedEntityAliases: lowerCased(data, 'allowed_entity_aliases') ?? current.allowedEntityAliases,
    orphan: boolField(data, 'orphan') ?? current.orphan,
    renewable: boolField(data, 'renewable') ?? current.renewable,
    pathSuffix: readPathSuffix(data) ?? current.pathSuffix,
    period: durationField(data, period.field) ?? current.period,
    explicitMaxTtl: durationField(data, explicitMax.field) ?? current.explicitMaxTtl,
    boundCidrs: given === undefined ? current.boundCidrs : parseCidrs(given),
    noDefaultPolicy: boolField(data, 'token_no_default_policy') ?? current.noDefaultPolicy,
    numUses: intField(data, 'token_num_uses') ?? current.numUses,
    type: readType(data) ?? current.type,
    deprecated: {
      period: period.deprecated ?? current.deprecated.period,
      explicitMaxTtl: explicitMax.deprecated ?? current.deprecated.explicitMaxTtl,
      boundCidrs: cidrs.deprecated ?? current.deprecated.boundCidrs,
    },
  }
  if (role.numUses < 0) throw invalidRequest("'token_num_uses' cannot be negative")
  if (role.type === 'batch') refuseBatch(role)
  const warnings = [...period.warnings, ...cidrs.warnings, ...explicitMax.warnings]
  if (role.explicitMaxTtl > mount.max) {
    warnings.push(
      `Given explicit max TTL of ${role.explicitMaxTtl} is greater than system/mount allowed value of ${mount.max} seconds; tokens made with this role are capped accordingly`,
    )
  }
  return { role, warnings }
}

/** Returns the role's API representation. Unset fields are omitted wherever Vault omits them. */
export function showTokenRole(role: TokenRole): JsonObject {
  const { deprecated, boundCidrs, allowedEntityAliases } = role
  const bound = boundCidrs.length > 0
  return {
    name: role.name,
    allowed_policies: [...role.allowedPolicies],
    disallowed_policies: [...role.disallowedPolicies],
    allowed_policies_glob: [...role.allowedPoliciesGlob],
    disallowed_policies_glob: [...role.disallowedPoliciesGlob],
    allowed_entity_aliases: allowedEntityAliases.length === 0 ? null : [...allowedEntityAliases],
    orphan: role.orphan,
    renewable: role.renewable,
    path_suffix: role.pathSuffix,
    period: deprecated.period ? role.period : 0,
    explicit_max_ttl: deprecated.explicitMaxTtl ? role.explicitMaxTtl : 0,
    token_period: role.period,
    token_explicit_max_ttl: role.explicitMaxTtl,
    token_no_default_policy: role.noDefaultPolicy,
    token_type: role.type,
    ...(bound ? { token_bound_cidrs: [...boundCidrs] } : {}),
    ...(bound && deprecated.boundCidrs ? { bound_cidrs: [...boundCidrs] } : {}),
    ...(role.numUses === 0 ? {} : { token_num_uses: role.numUses }),
  }
}

export function encodeTokenRole(role: TokenRole): Buffer {
  return Buffer.from(JSON.stringify({ version: VERSION, ...role }))
}

/** @throws {TokenRoleRecordError} if the record has an unsupported format version */
export function decodeTokenRole(bytes: Uint8Array): TokenRole {
  const { version, ...role } = JSON.parse(Buffer.from(bytes).toString('utf8')) as TokenRole & { version: number }
  if (version !== VERSION)
    throw new TokenRoleRecordError(`a stored token role has format version ${version}, expected ${VERSION}`)
  return role
}

/** A stored token role cannot be decoded. The request fails instead of guessing. */
export class TokenRoleRecordError extends Error {
  readonly code = 'token-role-record'
}

interface Renamed {
  /** The request field to read the value from. */
  readonly field: string
  /**
   * True if the request used the setting's deprecated name, and false if it used the new name. `undefined` if the
   * request omitted the setting.
   */
  readonly deprecated: boolean | undefined
  readonly warnings: readonly string[]
}

/** Resolves a setting that was renamed from `<old>` to `token_<old>`. The new name takes precedence. */
function renamed(data: JsonObject, old: string): Renamed {
  const field = `token_${old}`
  if (!isGiven(data, old)) return { field, deprecated: isGiven(data, field) ? false : undefined, warnings: [] }
  if (!isGiven(data, field)) return { field: old, deprecated: true, warnings: [] }
  const warning = `Both '${field}' and deprecated '${old}' value supplied, ignoring the deprecated value`
  return { field, deprecated: false, warnings: [warning] }
}

function policyNames(data: JsonObject, field: string): readonly string[] | undefined {
  const names = stringListField(data, field)
  return names === undefined ? undefined : sanitizePolicies(names)
}

function lowerCased(data: JsonObject, field: string): readonly string[] | undefined {
  const texts = stringListField(data, field)
  if (texts === undefined) return undefined
  return [...new Set(texts.map((text) => text.toLowerCase()).filter((text) => text !== ''))].sort()
}

function readPathSuffix(data: JsonObject): string | undefined {
  const suffix = stringField(data, 'path_suffix')
  if (suffix === undefined || suffix === '') return suffix
  if (!PATH_SUFFIX.test(suffix)) {
    throw invalidRequest(String.raw`given role path suffix contains invalid characters; must match \w[\w-.]+\w`)
  }
  if (suffix.includes('..')) {
    throw invalidRequest('error registering path suffix: path cannot contain parent references')
  }
  return suffix
}

function readType(data: JsonObject): RoleTokenType | undefined {
  const text = stringField(data, 'token_type')
  if (text === undefined) return undefined
  if (text === '') return 'default-service'
  const type = TYPES.find((known) => known === text)
  if (type === undefined) throw invalidRequest("invalid 'token_type' value")
  return type
}

function refuseBatch({ orphan, period, renewable, explicitMaxTtl }: TokenRole): void {
  const refused: readonly (readonly [string, boolean])[] = [
    ['non-orphan tokens', !orphan],
    ['periodic tokens', period > 0],
    ['renewable tokens', renewable],
    ['tokens with an explicit max TTL', explicitMaxTtl > 0],
  ]
  const what = refused.find(([, set]) => set)?.[0]
  if (what !== undefined) throw invalidRequest(`'token_type' cannot be 'batch' when role is set to generate ${what}`)
}
