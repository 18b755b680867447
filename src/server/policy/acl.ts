/**
 * Decides whether a caller's policies allow a request.
 *
 * A caller's policies are compiled once. `authorize` then runs on every request. It allocates no memory unless the
 * matching rule has conditions.
 *
 * Only the first matching rule decides a request, so a broad grant never overrides a more specific deny (S5 in
 * docs/contributing/security-statements.md). Rules are tried in this order:
 * 1. A rule for the exact path.
 * 2. For a list request, a rule for the exact path without its trailing slash.
 * 3. The most specific pattern that matches the path.
 * 4. For a list request, the most specific pattern that matches the path without its trailing slash.
 *
 * Invariant: the same policies and request always give the same decision, regardless of policy order. Requests are
 * never stored or modified. Anything unrecognized is denied.
 *
 * This file does not know which paths require sudo. It reports whether the caller has sudo, and the request pipeline
 * checks that flag. `mfa_methods` is not enforced.
 */
import type { JsonObject } from '../../base/json/json.ts'
import type { Operation } from '../logical/logical.ts'
import { type MergedRule, mergePolicies } from './merge.ts'
import { checkParameterRules } from './parameters.ts'
import { comparePrecedence, matchesSegments, reachesBelow, type SegmentsPattern } from './pattern.ts'
import { CAPABILITIES, type Capability, type ParameterRules, type Policy } from './policy.ts'
import { PrefixTable } from './prefix-table.ts'
import type { TemplateSubject } from './template.ts'

export interface AccessRequest {
  /** The canonical path, without a leading slash. A list path may end in `/`. */
  readonly path: string
  readonly operation: Operation
  /** Body fields, or the query of a read. */
  readonly data: JsonObject | undefined
  /** The X-Vault-Wrap-TTL header, in seconds. 0 is the same as no header. */
  readonly wrapTtlSeconds: number | undefined
}

export type DenyReason =
  | 'no-matching-rule'
  | 'explicit-deny'
  | 'missing-capability'
  | 'wrapping-ttl'
  | 'parameter-missing'
  | 'parameter-denied'

export interface Allowed {
  readonly allowed: true
  /**
   * True if the caller also has sudo on this path, either because the matching rule grants it or because the caller is
   * root.
   */
  readonly sudo: boolean
  /** Policies that grant the operation, sorted. */
  readonly grantedBy: readonly string[]
  /**
   * The maximum number of entries in a list response, or 0 for no limit. The caller of `authorize` must apply it to the
   * request's `limit`.
   */
  readonly paginationLimit: number
}
export interface Denied {
  readonly allowed: false
  /**
   * Why the request was denied, for the audit log and the server's administrators. Clients see only "permission
   * denied".
   */
  readonly reason: DenyReason
}
export type Decision = Allowed | Denied

export interface Acl {
  /** True for the root policy, which allows everything. */
  readonly root: boolean
  /** When the ACL must be recompiled, in Unix milliseconds. The value is infinity if no rule has an `expiration`. */
  readonly validUntil: number
  /** True if any rule path is a template, so the rules depend on the caller's identity. */
  readonly templated: boolean
  authorize(request: AccessRequest): Decision
  /**
   * Returns the capabilities on a path, in Vault's order. The result is just `deny` if there are no capabilities, and
   * just `root` for the root policy. As in a list request, the path `a/` can also match a rule for `a`.
   */
  capabilitiesOn(path: string): ReadonlySet<Capability | 'root'>
  /**
   * Returns true if the caller may see that a mount such as `secret/` exists. Any access at or under the mount is
   * enough.
   */
  canSee(mount: string): boolean
}

/** Thrown when `root` is combined with other policies. A token that has `root` cannot have any other policy. */
export class RootPolicyError extends Error {
  readonly code = 'policy-root-not-alone'
}

/**
 * Compiles policies into an ACL. Rules that have expired at `now` (Unix milliseconds) are omitted. If `now` is not
 * passed, every rule with an `expiration` is omitted.
 * @throws {RootPolicyError}
 */
export function compileAcl(
  policies: readonly Policy[],
  subject?: TemplateSubject,
  now: number = Number.POSITIVE_INFINITY,
): Acl {
  if (policies.some((policy) => policy.name === 'root')) {
    if (policies.length > 1) throw new RootPolicyError('other policies present along with root')
    return ROOT_ACL
  }
  const { rules, validUntil } = mergePolicies(policies, subject, now)
  return new RuleAcl(rules, validUntil, policies.some(hasTemplates))
}

function hasTemplates({ rules }: Policy): boolean {
  return rules.some(({ path }) => path.kind === 'template')
}

const ROOT_DECISION: Decision = { allowed: true, sudo: true, grantedBy: ['root'], paginationLimit: 0 }
const ROOT_CAPABILITIES: ReadonlySet<Capability | 'root'> = new Set(['root'])
const NO_CAPABILITIES: ReadonlySet<Capability> = new Set(['deny'])

const ROOT_ACL: Acl = {
  root: true,
  validUntil: Number.POSITIVE_INFINITY,
  templated: false,
  authorize: () => ROOT_DECISION,
  capabilitiesOn: () => ROOT_CAPABILITIES,
  canSee: () => true,
}

const DENIED: Readonly<Record<DenyReason, Denied>> = {
  'no-matching-rule': { allowed: false, reason: 'no-matching-rule' },
  'explicit-deny': { allowed: false, reason: 'explicit-deny' },
  'missing-capability': { allowed: false, reason: 'missing-capability' },
  'wrapping-ttl': { allowed: false, reason: 'wrapping-ttl' },
  'parameter-missing': { allowed: false, reason: 'parameter-missing' },
  'parameter-denied': { allowed: false, reason: 'parameter-denied' },
}

/** Whether parameter rules apply to each operation. List, scan and delete requests have no data to check. */
const CHECKS_PARAMETERS: Readonly<Record<Operation, boolean>> = {
  create: true,
  read: true,
  update: true,
  patch: true,
  delete: false,
  list: false,
  scan: false,
}

interface Conditions {
  readonly minWrappingTtl: number
  readonly maxWrappingTtl: number
  readonly parameters: ParameterRules
}

interface CompiledRule {
  readonly capabilities: ReadonlySet<Capability>
  readonly grantsSomething: boolean
  /** The decision for each operation, before `conditions` are checked. */
  readonly decisions: Readonly<Record<Operation, Decision>>
  readonly conditions: Conditions | undefined
  /** The rule's position in precedence order. 0 is the caller's most specific rule. */
  readonly rank: number
}

interface SegmentsRule {
  readonly rule: CompiledRule
  readonly pattern: SegmentsPattern
  /** The literal prefix before the first `+` segment, used as a cheap check before splitting the path. */
  readonly head: string
}

class RuleAcl implements Acl {
  readonly root = false
  readonly validUntil: number
  readonly templated: boolean
  readonly #exact = new Map<string, CompiledRule>()
  readonly #prefixes = new Map<string, CompiledRule>()
  readonly #prefixTable: PrefixTable<CompiledRule>
  /** Most specific first. */
  readonly #segments: SegmentsRule[] = []

  constructor(rules: readonly MergedRule[], validUntil: number, templated: boolean) {
    this.validUntil = validUntil
    this.templated = templated
    const ordered = rules.toSorted((a, b) => comparePrecedence(b.pattern, a.pattern))
    for (const [rank, merged] of ordered.entries()) {
      const { pattern } = merged
      const rule = compileRule(merged, rank)
      if (pattern.kind === 'exact') this.#exact.set(pattern.text, rule)
      else if (pattern.kind === 'prefix') this.#prefixes.set(pattern.text, rule)
      else this.#segments.push({ rule, pattern, head: headOf(pattern) })
    }
    this.#prefixTable = new PrefixTable([...this.#prefixes])
  }

  authorize(request: AccessRequest): Decision {
    const { path, operation } = request
    const rule = this.#find(path, operation === 'list' || operation === 'scan')
    if (rule === undefined) return DENIED['no-matching-rule']
    const decision = rule.decisions[operation]
    if (!decision.allowed || rule.conditions === undefined) return decision
    const reason = conditionDenyReason(rule.conditions, request, CHECKS_PARAMETERS[operation])
    return reason === undefined ? decision : DENIED[reason]
  }

  capabilitiesOn(path: string): ReadonlySet<Capability> {
    return this.#find(path, true)?.capabilities ?? NO_CAPABILITIES
  }

  canSee(mount: string): boolean {
    if (!this.capabilitiesOn(mount).has('deny')) return true
    for (const [path, rule] of this.#exact) if (rule.grantsSomething && path.startsWith(mount)) return true
    for (const [prefix, rule] of this.#prefixes) if (rule.grantsSomething && prefix.startsWith(mount)) return true
    return this.#segmentsReachBelow(mount)
  }

  /**
   * Returns true if a rule with a `+` wildcard grants access under the mount. Such a rule does not count if a rule with
   * higher precedence denies the whole mount.
   */
  #segmentsReachBelow(mount: string): boolean {
    const cover = this.#prefixTable.longestOf(mount)
    const parts = mount.replace(/\/$/, '').split('/')
    return this.#segments.some(
      ({ rule, pattern }) =>
        rule.grantsSomething && (cover === undefined || rule.rank < cover.rank) && reachesBelow(pattern, parts),
    )
  }

  /**
   * Finds the rule that decides a request. A request to list `a/` tries the exact rules for `a/` and `a` before any
   * pattern. A broad pattern therefore cannot override a deny on `a` (security statement S5).
   */
  #find(path: string, isList: boolean): CompiledRule | undefined {
    const withoutSlash = isList && path.endsWith('/') ? path.slice(0, -1) : undefined
    const exact = this.#exact.get(path) ?? (withoutSlash === undefined ? undefined : this.#exact.get(withoutSlash))
    const rule = exact ?? this.#bestPattern(path)
    return rule ?? (withoutSlash === undefined ? undefined : this.#bestPattern(withoutSlash))
  }

  #bestPattern(path: string): CompiledRule | undefined {
    const prefix = this.#prefixTable.longestOf(path)
    let parts: readonly string[] | undefined
    for (const { rule, pattern, head } of this.#segments) {
      if (prefix !== undefined && prefix.rank < rule.rank) break
      if (!path.startsWith(head)) continue
      parts ??= path.split('/')
      if (matchesSegments(pattern, parts)) return rule
    }
    return prefix
  }
}

function compileRule(merged: MergedRule, rank: number): CompiledRule {
  const { granted, paginationLimit } = merged
  const isDenied = granted.has('deny')
  const sudo = granted.has('sudo')
  const decide = (operation: Operation): Decision => {
    if (isDenied) return DENIED['explicit-deny']
    const by = granted.get(operation)
    if (by === undefined) return DENIED['missing-capability']
    return { allowed: true, sudo, grantedBy: [...by].sort(), paginationLimit }
  }
  const capabilities = new Set(CAPABILITIES.filter((capability) => granted.has(capability)))
  return {
    capabilities: capabilities.size === 0 ? NO_CAPABILITIES : capabilities,
    grantsSomething: !isDenied && capabilities.size > 0,
    decisions: {
      create: decide('create'),
      read: decide('read'),
      update: decide('update'),
      patch: decide('patch'),
      delete: decide('delete'),
      list: decide('list'),
      scan: decide('scan'),
    },
    conditions: conditionsOf(merged),
    rank,
  }
}

function conditionsOf(merged: MergedRule): Conditions | undefined {
  const { allowed, denied, required, minWrappingTtl, maxWrappingTtl } = merged
  if (allowed.size + denied.size + required.size + minWrappingTtl + maxWrappingTtl === 0) return undefined
  return { minWrappingTtl, maxWrappingTtl, parameters: { allowed, denied, required } }
}

/**
 * Checks a request against a rule's conditions and returns the reason for denying it, if there is one.
 *
 * Merging rules can produce a minimum wrapping TTL that is above the maximum. Such a rule denies every request.
 */
function conditionDenyReason(
  conditions: Conditions,
  request: AccessRequest,
  judgesData: boolean,
): DenyReason | undefined {
  const { minWrappingTtl, maxWrappingTtl } = conditions
  const ttl = request.wrapTtlSeconds ?? 0
  if (maxWrappingTtl > 0 && (ttl <= 0 || ttl > maxWrappingTtl)) return 'wrapping-ttl'
  if (minWrappingTtl > 0 && ttl < minWrappingTtl) return 'wrapping-ttl'
  if (!judgesData) return undefined
  const verdict = checkParameterRules(conditions.parameters, request.data)
  return verdict === 'allowed' ? undefined : verdict
}

function headOf(pattern: SegmentsPattern): string {
  const first = pattern.segments.findIndex((segment) => 'any' in segment)
  const literal = pattern.text.split('/').slice(0, first === -1 ? undefined : first)
  return literal.join('/')
}
