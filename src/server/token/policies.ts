/** Normalizes a token's policy names: lower case, sorted and without duplicates (security statements S3 and S39). */
import { invalidRequest } from '../logical/errors.ts'

export const ROOT = 'root'
export const DEFAULT = 'default'

/** The policy of wrapping tokens. Only the server can assign it. */
export const RESPONSE_WRAPPING = 'response-wrapping'
const UNASSIGNABLE = [RESPONSE_WRAPPING]

/** Trims, lower-cases, deduplicates and sorts policy names. If `root` is among them, only `root` is returned. */
export function sanitizePolicies(names: readonly string[]): string[] {
  const clean = new Set(names.map((name) => name.trim().toLowerCase()).filter((name) => name !== ''))
  return clean.has(ROOT) ? [ROOT] : [...clean].sort()
}

export function withDefault(policies: readonly string[]): string[] {
  return sanitizePolicies([...policies, DEFAULT])
}

export function isRoot(policies: readonly string[]): boolean {
  return policies.includes(ROOT)
}

/** Returns true for a wrapping token. No other token can have the `response-wrapping` policy. */
export function isWrapping({ policies }: { readonly policies: readonly string[] }): boolean {
  return policies.length === 1 && policies[0] === RESPONSE_WRAPPING
}

/** @throws {LogicalError} 400 for a policy that only the server can assign */
export function refuseUnassignable(policies: readonly string[]): void {
  const refused = UNASSIGNABLE.find((name) => policies.includes(name))
  if (refused !== undefined) throw invalidRequest(`cannot assign policy ${JSON.stringify(refused)}`)
}
