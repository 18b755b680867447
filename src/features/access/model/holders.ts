/** Who holds which policies, and what that lets them reach. */
import type { Acl } from '../../../server/policy/acl.ts'
import { NO_PARAMETERS, type PathRule, type Policy } from '../../../server/policy/policy.ts'
import { aclOf, type EntryRight, grantedBy, rightOn, RIGHTS } from '../../../core/access/rights.ts'

export interface PolicyHolder {
  /** `AppRole`, `person`, `group`, `jwt role`, … */
  readonly kind: string
  readonly name: string
  /** Where Vault keeps it. */
  readonly path: string
  readonly policies: readonly string[]
}

export interface Granted {
  readonly holders: readonly PolicyHolder[]
  /** Those that could be read. */
  readonly policies: ReadonlyMap<string, Policy>
}

/** A rule with conditions allows some requests, so it counts as a right. */
export function withoutConditions(rule: PathRule): PathRule {
  return { ...rule, parameters: NO_PARAMETERS, minWrappingTtl: 0, maxWrappingTtl: 0 }
}

export function widestAcl({ policies }: Granted, names: readonly string[], now: number): Acl {
  const held = names.flatMap((name) => policies.get(name) ?? [])
  return aclOf(
    held.map((policy) => ({ ...policy, rules: policy.rules.map(withoutConditions) })),
    now,
  )
}

/** The strongest right on an entry or on one of its copies, with the policies that give any. */
export function reach(
  acl: Acl,
  mount: string,
  paths: readonly string[],
): { right: EntryRight; policies: string[] } | undefined {
  const through = new Set<string>()
  const may: Parameters<typeof rightOn>[0] = (operation, path) => {
    const names = grantedBy(acl, operation, path)
    for (const name of names) through.add(name)
    return names.length > 0
  }
  const rights = new Set(paths.map((path) => rightOn(may, mount, path)))
  if (rights.has('read') && rights.has('replace')) rights.add('change')
  const right = RIGHTS.find((one) => rights.has(one))
  return right && { right, policies: [...through].sort() }
}
