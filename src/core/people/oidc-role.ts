/**
 * The settings of the hub's OIDC role. Pure.
 *
 * The role grants no policies, because permissions come from groups. It limits logins to the groups that have access to
 * the hub, and Plenum reads the list of those groups from the role.
 *
 * A new role copies its claims and restrictions from the auth method's default role. A user therefore gets the same
 * Vault entity with either role.
 */
import { SESSION } from '../../hub/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import type { JsonRecord } from '../../vault/index.ts'
import { CLI_CALLBACK } from '../../vault/oidc.ts'

const INHERITED = [
  'user_claim',
  'user_claim_json_pointer',
  'groups_claim',
  'oidc_scopes',
  'claim_mappings',
  'bound_audiences',
  'bound_subject',
  'bound_claims',
  'bound_claims_type',
  'token_bound_cidrs',
  'max_age',
]

export function newRole(model: JsonRecord = {}): JsonRecord {
  const inherited = Object.entries(model).filter(
    ([key, value]) => INHERITED.includes(key) && value !== null && value !== '',
  )
  const own = { role_type: 'oidc', user_claim: 'sub', allowed_redirect_uris: [CLI_CALLBACK], ...SESSION }
  return admitting({ ...own, ...Object.fromEntries(inherited) }, [])
}

export function groupsOf(role: JsonRecord): string[] {
  return textsOf(boundClaims(role)[groupsClaim(role)])
}

export function admitting(role: JsonRecord, groups: readonly string[]): JsonRecord {
  const claim = groupsClaim(role)
  return { ...role, groups_claim: claim, bound_claims: { ...boundClaims(role), [claim]: [...new Set(groups)] } }
}

export function callbacksOf(role: JsonRecord): string[] {
  return textsOf(role['allowed_redirect_uris'])
}

export function describeClaims(role: JsonRecord): string {
  return `users by the claim ${JSON.stringify(role['user_claim'])} and groups by the claim ${JSON.stringify(groupsClaim(role))}`
}

function groupsClaim({ groups_claim: claim }: JsonRecord): string {
  return typeof claim === 'string' && claim !== '' ? claim : 'groups'
}

function boundClaims(role: JsonRecord): JsonRecord {
  return (role['bound_claims'] ?? {}) as JsonRecord
}

/** Returns the value as a list of strings. Vault accepts either a single string or a list. */
function textsOf(value: Json | undefined): string[] {
  const all: readonly unknown[] = Array.isArray(value) ? value : [value]
  return all.filter((one) => typeof one === 'string')
}
