/**
 * The `token_*` settings shared by the roles and users of every auth method.
 *
 * Pure: converts request fields to settings. Omitted fields keep their current value, so one function handles both
 * create and update.
 */
import { boolField, intField, signedDurationField, stringField, stringListField } from '../logical/fields.ts'
import { parseCidrs } from '../logical/cidr.ts'
import { invalidRequest } from '../logical/errors.ts'
import type { JsonObject } from '../logical/logical.ts'
import { sanitizePolicies } from './policies.ts'

/** Durations are in seconds, and 0 means that the mount's setting applies. */
export interface TokenSettings {
  readonly policies: readonly string[]
  readonly ttl: number
  readonly maxTtl: number
  readonly explicitMaxTtl: number
  readonly period: number
  readonly numUses: number
  readonly boundCidrs: readonly string[]
  readonly noDefaultPolicy: boolean
  readonly type: 'default' | 'service' | 'batch'
}

export const DEFAULT_TOKEN_SETTINGS: TokenSettings = {
  policies: [],
  ttl: 0,
  maxTtl: 0,
  explicitMaxTtl: 0,
  period: 0,
  numUses: 0,
  boundCidrs: [],
  noDefaultPolicy: false,
  type: 'default',
}

const TYPES: ReadonlyMap<string, TokenSettings['type']> = new Map([
  ['', 'default'],
  ['default', 'default'],
  ['service', 'service'],
  ['batch', 'batch'],
  ['default-service', 'service'],
  ['default-batch', 'batch'],
])

/**
 * Applies the request's `token_*` fields to the current settings.
 * @throws {LogicalError} 400 with Vault's message for an invalid value or combination
 */
export function readTokenSettings(
  data: JsonObject,
  current: TokenSettings,
): { readonly settings: TokenSettings; readonly warnings: readonly string[] } {
  const duration = (name: string, now: number): number => notNegative(name, signedDurationField(data, name) ?? now)
  const typeText = stringField(data, 'token_type')
  const type = typeText === undefined ? current.type : TYPES.get(typeText)
  if (type === undefined) throw invalidRequest("invalid 'token_type' value")
  const policies = stringListField(data, 'token_policies')
  const boundCidrs = stringListField(data, 'token_bound_cidrs')
  const settings: TokenSettings = {
    policies: policies === undefined ? current.policies : sanitizePolicies(policies),
    ttl: duration('token_ttl', current.ttl),
    maxTtl: duration('token_max_ttl', current.maxTtl),
    explicitMaxTtl: duration('token_explicit_max_ttl', current.explicitMaxTtl),
    period: duration('token_period', current.period),
    numUses: notNegative('token_num_uses', intField(data, 'token_num_uses') ?? current.numUses),
    boundCidrs: boundCidrs === undefined ? current.boundCidrs : parseCidrs(boundCidrs),
    noDefaultPolicy: boolField(data, 'token_no_default_policy') ?? current.noDefaultPolicy,
    type,
  }
  checkSettingsCombination(settings)
  const pointless = typeText === 'default-service' || typeText === 'default-batch'
  return { settings, warnings: pointless ? [`${typeText} has no useful meaning; adjusting to ${type}`] : [] }
}

/** Formats the settings for a role's API response. */
export function showTokenSettings(settings: TokenSettings): JsonObject {
  return {
    token_bound_cidrs: [...settings.boundCidrs],
    token_explicit_max_ttl: settings.explicitMaxTtl,
    token_max_ttl: settings.maxTtl,
    token_no_default_policy: settings.noDefaultPolicy,
    token_num_uses: settings.numUses,
    token_period: settings.period,
    token_policies: [...settings.policies],
    token_ttl: settings.ttl,
    token_type: settings.type,
  }
}

function checkSettingsCombination({ ttl, maxTtl, type, numUses, period }: TokenSettings): void {
  if (maxTtl > 0 && ttl > maxTtl) throw invalidRequest("'token_ttl' cannot be greater than 'token_max_ttl'")
  if (type !== 'batch') return
  const refused = "'token_type' cannot be 'batch' or 'default_batch' when set to generate"
  if (numUses > 0) throw invalidRequest(`${refused} tokens with limited use count`)
  if (period > 0) throw invalidRequest(`${refused} periodic tokens`)
}

function notNegative(name: string, value: number): number {
  if (value < 0) throw invalidRequest(`'${name}' cannot be negative`)
  return value
}
