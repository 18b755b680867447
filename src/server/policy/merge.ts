/**
 * If several of a caller's policies have a rule for the same path, this module merges those rules into one.
 *
 * Invariant: the order of the policies does not matter, and `deny` in any of them overrides every other capability.
 */
import type { JsonValue } from '../../base/json/json.ts'
import { parsePattern, type PathPattern, patternKey } from './pattern.ts'
import type { Capability, PathRule, Policy } from './policy.ts'
import { expandTemplate, type TemplateSubject } from './template.ts'

export interface MergedRule {
  readonly pattern: PathPattern
  /** Maps each capability to the policies that grant it. Contains only `deny` if any policy denies the path. */
  readonly granted: Map<Capability, Set<string>>
  readonly allowed: Map<string, readonly JsonValue[]>
  readonly denied: Map<string, readonly JsonValue[]>
  readonly required: Set<string>
  readonly mfaMethods: Set<string>
  minWrappingTtl: number
  maxWrappingTtl: number
  paginationLimit: number
}

interface MergedRules {
  readonly rules: readonly MergedRule[]
  /** The earliest upcoming `expiration` in Unix milliseconds, or infinity if there is none. */
  readonly validUntil: number
}

/**
 * Merges the rules of all policies by path. Drops rules that have expired at `now` (Unix milliseconds). Also drops
 * rules whose path template cannot be filled in from the caller's identity.
 */
export function mergePolicies(
  policies: readonly Policy[],
  subject: TemplateSubject | undefined,
  now: number,
): MergedRules {
  const merged = new Map<string, MergedRule>()
  let validUntil = Number.POSITIVE_INFINITY
  for (const policy of policies) {
    for (const rule of policy.rules) {
      const { expiresAt } = rule
      if (expiresAt !== undefined && now > expiresAt) continue
      const pattern = resolvePath(rule, subject)
      if (pattern === undefined) continue
      if (expiresAt !== undefined) validUntil = Math.min(validUntil, expiresAt)
      const key = patternKey(pattern)
      const target = merged.get(key) ?? emptyRule(pattern)
      merged.set(key, target)
      mergeInto(target, rule, policy.name)
    }
  }
  return { rules: [...merged.values()], validUntil }
}

function resolvePath(rule: PathRule, subject: TemplateSubject | undefined): PathPattern | undefined {
  if (rule.path.kind !== 'template') return rule.path
  const path = expandTemplate(rule.path, subject)
  return path === undefined ? undefined : parsePattern(path)
}

function emptyRule(pattern: PathPattern): MergedRule {
  return {
    pattern,
    granted: new Map(),
    allowed: new Map(),
    denied: new Map(),
    required: new Set(),
    mfaMethods: new Set(),
    minWrappingTtl: 0,
    maxWrappingTtl: 0,
    paginationLimit: 0,
  }
}

function mergeInto(target: MergedRule, rule: PathRule, policy: string): void {
  if (rule.capabilities.has('deny')) return denyOnly(target, policy)
  if (target.granted.has('deny')) return
  for (const capability of rule.capabilities) grant(target, capability, policy)
  mergeValues(target.allowed, rule.parameters.allowed)
  mergeValues(target.denied, rule.parameters.denied)
  for (const name of rule.parameters.required) target.required.add(name)
  for (const method of rule.mfaMethods) target.mfaMethods.add(method)
  target.minWrappingTtl = smallerBound(target.minWrappingTtl, rule.minWrappingTtl)
  target.maxWrappingTtl = smallerBound(target.maxWrappingTtl, rule.maxWrappingTtl)
  target.paginationLimit = smallerBound(target.paginationLimit, rule.paginationLimit)
}

function denyOnly(target: MergedRule, policy: string): void {
  const by = target.granted.get('deny') ?? new Set()
  for (const part of [target.granted, target.allowed, target.denied, target.required, target.mfaMethods]) part.clear()
  target.granted.set('deny', by.add(policy))
  target.minWrappingTtl = 0
  target.maxWrappingTtl = 0
  target.paginationLimit = 0
}

function grant(target: MergedRule, capability: Capability, policy: string): void {
  const by = target.granted.get(capability)
  if (by === undefined) target.granted.set(capability, new Set([policy]))
  else by.add(policy)
}

/** Merges parameter value lists. An empty list means any value, so it overrides a list of specific values. */
function mergeValues(
  target: Map<string, readonly JsonValue[]>,
  added: ReadonlyMap<string, readonly JsonValue[]>,
): void {
  for (const [name, values] of added) {
    const present = target.get(name)
    const any = values.length === 0 || present?.length === 0
    target.set(name, any ? [] : [...values, ...(present ?? [])])
  }
}

/** Returns the smaller of two limits, where 0 means no limit. */
function smallerBound(a: number, b: number): number {
  return a === 0 || b === 0 ? a + b : Math.min(a, b)
}
