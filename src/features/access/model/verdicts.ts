/**
 * Decides whether each grant can be removed. A grant is a policy attached to a role, person or group. In policies that
 * Plenum does not manage, each capability of each rule also counts as a grant.
 */
import { formatPattern } from '../../../server/policy/pattern.ts'
import { type Granted, type PolicyHolder, widestAcl } from './holders.ts'
import type { Usage } from './usage.ts'

export interface ReviewedGrant {
  /**
   * Only `unused` grants can be removed. `unproven` means that no use was logged but the evidence is inconclusive.
   * `kept` means that the grant is needed even if it is never used.
   */
  readonly verdict: 'used' | 'unused' | 'unproven' | 'kept'
  readonly policy: string
  readonly holder?: Pick<PolicyHolder, 'kind' | 'name'>
  readonly rule?: { readonly path: string; readonly capability: string }
  /** Unix milliseconds. */
  readonly lastUse?: number
  readonly why?: string
}

interface GrantEvaluationOptions {
  readonly isCovered: boolean
  readonly now: number
  /** Whether Plenum manages the policy, and would therefore restore a removed rule. */
  readonly isManaged: (policy: string) => boolean
  /** Returns the reason why a policy must be kept even if it is unused. */
  readonly whyNeeded: (policy: string) => string | undefined
}

export function evaluateGrants(granted: Granted, usage: Usage, how: GrantEvaluationOptions): ReviewedGrant[] {
  function judge(policy: string, lastUse: number | undefined, holder?: PolicyHolder): ReviewedGrant {
    if (lastUse !== undefined) return { policy, verdict: 'used', lastUse }
    const needed = how.whyNeeded(policy)
    if (needed !== undefined) return { policy, verdict: 'kept', why: needed }
    if (holder && limits(granted, holder, policy, how.now))
      return { policy, verdict: 'kept', why: 'it restricts what other policies allow' }
    const why = whyUnproven(policy, holder)
    return why === undefined ? { policy, verdict: 'unused' } : { policy, verdict: 'unproven', why }
  }

  function whyUnproven(policy: string, holder: PolicyHolder | undefined): string | undefined {
    const rules = granted.policies.get(policy)?.rules
    if (!how.isCovered) return 'the logs do not cover the period'
    if (rules === undefined || policy === 'root') return 'its rules cannot be read'
    if (holder && rules.some(({ path }) => path.kind === 'template'))
      return 'its paths are templated and depend on the caller'
    return usage.wasWritten(policy, holder) ? 'it was created or changed during the period' : undefined
  }

  const held = granted.holders.flatMap((holder) =>
    holder.policies
      .filter((policy) => policy !== 'default')
      .map((policy) => ({
        ...judge(policy, usage.lastOfHolder(holder, policy), holder),
        holder: { kind: holder.kind, name: holder.name },
      })),
  )
  const own = [...new Set(held.map(({ policy }) => policy))].filter((policy) => !how.isManaged(policy))
  const rules = own.flatMap((policy) =>
    (granted.policies.get(policy)?.rules ?? []).flatMap((rule) => {
      if (rule.path.kind === 'template' || rule.capabilities.has('deny')) return []
      const path = formatPattern(rule.path)
      return [...rule.capabilities].map((capability) => ({
        ...judge(policy, usage.lastOfRule(rule, capability)),
        rule: { path, capability },
      }))
    }),
  )
  return [...held, ...rules]
}

/**
 * Returns whether removing the policy would give its holder more access. This happens when a narrow rule in the policy
 * overrides a broader, more permissive rule in another policy.
 */
function limits(granted: Granted, { policies }: PolicyHolder, policy: string, now: number): boolean {
  const before = widestAcl(granted, policies, now)
  const others = policies.filter((name) => name !== policy)
  const after = widestAcl(granted, others, now)
  return (granted.policies.get(policy)?.rules ?? []).some(({ path, capabilities }) => {
    if (capabilities.has('deny')) return true
    if (path.kind === 'template') return false
    const sample = formatPattern(path)
    return [...after.capabilitiesOn(sample)].some((one) => one !== 'deny' && !before.capabilitiesOn(sample).has(one))
  })
}
