/** Tells a change of a policy or role that only grants access from one that withdraws some. Pure. */
import { isRoleIdle } from '../../hub/env-vars.ts'
import { type Hub, type HubAccess, isReader, isVaultRole, locationOfRole, roleIdOf } from '../../hub/index.ts'
import { type Actual, addressOf, type Change, type Desired, idOf } from '../plan/index.ts'

/** `needed` is a grant without which Airflow or a service does not get a declared entry. */
export type AccessEffect = 'grant' | 'needed' | 'withdrawal'

export interface Compared {
  readonly desired: readonly Desired[]
  readonly actual: readonly Actual[]
}

export function policyIn(resources: readonly (Actual | Desired)[], name: string): string | undefined {
  const there = resources.find(({ address }) => address === addressOf('policy', name))
  const rules = there?.kind === 'policy' ? there.settings['rules'] : undefined
  return typeof rules === 'string' ? rules : undefined
}

/** A changed role counts as a withdrawal, because any of its settings may admit fewer clients. */
export function effectOf(
  hub: Hub,
  access: HubAccess,
  { kind, action, address }: Change,
  { desired, actual }: Compared,
): AccessEffect {
  if (action === 'delete' || (kind === 'role' && action !== 'create')) return 'withdrawal'
  const name = idOf(address)
  const role = access.roles.find(
    (one) => (kind === 'role' && isVaultRole(one) ? roleIdOf(locationOfRole(one)) : one.name) === name,
  )
  const delivers = role !== undefined && (isReader(role.purpose) || role.purpose.kind === 'project')
  if (action === 'create') return delivers && !isRoleIdle(hub, role) ? 'needed' : 'grant'
  const [before, after] = [rulesIn(policyIn(actual, name)), rulesIn(policyIn(desired, name))]
  const [added, removed] = [[...after.difference(before)], [...before.difference(after)]]
  // Only the stored text has the deny rules of revocations.
  if (added.some((one) => DENIAL.test(one)) || removed.some((one) => !DENIAL.test(one))) return 'withdrawal'
  return delivers && entriesIn(hub, added.join('\n')).length > 0 ? 'needed' : 'grant'
}

/** Leaves out comments. Text in any other form counts as a rule. */
function rulesIn(policy = ''): Set<string> {
  const blocks = policy.replaceAll(/^#.*\n?/gm, '').split('\n\n')
  return new Set(blocks.map((one) => one.trim()).filter((one) => one !== ''))
}

const DENIAL = /^path "[^"]*" \{\s*capabilities = \["deny"\]\s*\}$/

/** Returns the declared entries to whose values the policy gives some access. */
export function entriesIn({ entries, vault }: Hub, policy: string): Hub['entries'] {
  const rules = [...policy.matchAll(/^path "([^"*]*)(\*?)" \{(?!\s*capabilities = \["deny"\])/gm)]
  const covers = (path: string): boolean =>
    rules.some(([, start = '', glob]) => (glob ? path.startsWith(start) : path === start))
  return entries.filter(({ path, copies = [] }) =>
    [path, ...copies].some((one) => covers(`${vault.mount}/data/${one}`)),
  )
}
