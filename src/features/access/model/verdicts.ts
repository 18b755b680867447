/**
 * Says of each grant whether it can go. A grant is a policy that somebody holds. In a policy that people write
 * themselves, each capability of each rule is a grant too.
 */
import { formatPattern } from '../../../server/policy/pattern.ts'
import { type Granted, type PolicyHolder, widestAcl } from './holders.ts'
import type { Usage } from './usage.ts'

export interface ReviewedGrant {
  /** Only `unused` can go. `unproven` has no use in the log, which proves nothing. `kept` is needed without use. */
  readonly verdict: 'used' | 'unused' | 'unproven' | 'kept'
  readonly policy: string
  readonly holder?: Pick<PolicyHolder, 'kind' | 'name'>
  readonly rule?: { readonly path: string; readonly capability: string }
  /** Unix milliseconds. */
  readonly lastUse?: number
  readonly why?: string
}

interface Judging {
  readonly isCovered: boolean
  readonly now: number
  /** Plenum writes this policy, and would put a removed rule back. */
  readonly isManaged: (policy: string) => boolean
  /** Why a policy has to stay although nobody uses it. */
  readonly whyNeeded: (policy: string) => string | undefined
}

export function judgeGrants(granted: Granted, usage: Usage, how: Judging): ReviewedGrant[] {
  function judge(policy: string, lastUse: number | undefined, holder?: PolicyHolder): ReviewedGrant {
    if (lastUse !== undefined) return { policy, verdict: 'used', lastUse }
    const needed = how.whyNeeded(policy)
    if (needed !== undefined) return { policy, verdict: 'kept', why: needed }
    if (holder && limits(granted, holder, policy, how.now))
      return { policy, verdict: 'kept', why: 'it limits what other policies allow' }
    const why = doubt(policy, holder)
    return why === undefined ? { policy, verdict: 'unused' } : { policy, verdict: 'unproven', why }
  }

  function doubt(policy: string, holder: PolicyHolder | undefined): string | undefined {
    const rules = granted.policies.get(policy)?.rules
    if (!how.isCovered) return 'the logs do not cover the period'
    if (rules === undefined || policy === 'root') return 'its rules cannot be read'
    if (holder && rules.some(({ path }) => path.kind === 'template')) return 'its paths depend on who asks'
    return usage.wasWritten(policy, holder) ? 'it was written during the period' : undefined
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

/** Whether the holder could do more without the policy: a narrow rule hides the broader ones of other policies. */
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
