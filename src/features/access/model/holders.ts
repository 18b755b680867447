/** Models who holds which policies, and which entries those policies give access to. */
import type { Acl } from '../../../server/policy/acl.ts'
import { NO_PARAMETERS, type PathRule, type Policy } from '../../../server/policy/policy.ts'
import {
  aclOf,
  type EntryPermission,
  grantedBy,
  permissionOn,
  ENTRY_PERMISSIONS,
} from '../../../core/access/permissions.ts'

export interface PolicyHolder {
  /** The type of policy holder, such as `AppRole`, `person`, `group` or `jwt role`. */
  readonly kind: string
  readonly name: string
  /** The Vault path of the role, person or group. */
  readonly path: string
  readonly policies: readonly string[]
}

export interface Granted {
  readonly holders: readonly PolicyHolder[]
  /** The policies that could be read, by name. */
  readonly policies: ReadonlyMap<string, Policy>
}

/** Strips a rule's conditions. A conditional rule still allows some requests, so it counts as a permission. */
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

/**
 * Returns the highest level of access to an entry, including access through the teams' copies. Also returns every
 * policy that grants some access.
 */
export function accessToEntry(
  acl: Acl,
  mount: string,
  paths: readonly string[],
): { permission: EntryPermission; policies: string[] } | undefined {
  const through = new Set<string>()
  const may: Parameters<typeof permissionOn>[0] = (operation, path) => {
    const names = grantedBy(acl, operation, path)
    for (const name of names) through.add(name)
    return names.length > 0
  }
  const permissions = new Set(paths.map((path) => permissionOn(may, mount, path)))
  if (permissions.has('read') && permissions.has('replace')) permissions.add('change')
  const permission = ENTRY_PERMISSIONS.find((one) => permissions.has(one))
  return permission && { permission, policies: [...through].sort() }
}
