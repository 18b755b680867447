/**
 * The settings of the hub's OIDC role. Pure.
 *
 * The role gives no policy: rights come from groups. It admits only members of the groups that have access, and so is also
 * the list of these groups. In all else a new role knows and restricts people as the method's default role does, so a
 * person is the same entity through both.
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
  return `people by the claim ${JSON.stringify(role['user_claim'])}, groups by ${JSON.stringify(groupsClaim(role))}`
}

function groupsClaim({ groups_claim: claim }: JsonRecord): string {
  return typeof claim === 'string' && claim !== '' ? claim : 'groups'
}

function boundClaims(role: JsonRecord): JsonRecord {
  return (role['bound_claims'] ?? {}) as JsonRecord
}

/** Vault takes one text or a list of them. */
function textsOf(value: Json | undefined): string[] {
  const all: readonly unknown[] = Array.isArray(value) ? value : [value]
  return all.filter((one) => typeof one === 'string')
}
