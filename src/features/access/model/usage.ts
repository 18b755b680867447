/**
 * Finds which grants were needed by the requests in an audit log.
 *
 * To test whether a rule applies to a path, Plenum compiles a policy with just that rule and every capability. The rule
 * applies if this policy allows the path.
 *
 * Invariant: when in doubt, a grant counts as used. Policies may have been reassigned since a request was logged. So
 * each request is evaluated against both the policies that its token had then, and those that the token's owner has
 * now.
 */
import type { AuditCaller, AuditRecord } from '../../../core/audit-log/index.ts'
import type { Acl } from '../../../server/policy/acl.ts'
import type { Capability, PathRule } from '../../../server/policy/policy.ts'
import { type Granted, type PolicyHolder, withoutConditions } from './holders.ts'
import { aclOf, grantedBy } from '../../../core/access/permissions.ts'

interface Caller {
  readonly acls: readonly Acl[]
  /**
   * Maps from policy name to time of last use. There is one map for each role, person or group that could have sent the
   * request.
   */
  readonly uses: readonly Map<string, number>[]
}

const FINDS: ReadonlySet<Capability> = new Set(['read', 'list'])
const MAX_CACHED_CALLERS = 500
const WRITES = new Set(['create', 'update', 'patch'])

/**
 * Treats `create` and `update` as one grant. The same write needs `create` for a new path and `update` for an existing
 * path.
 */
const useOf = (operation: string): string => (operation === 'create' ? 'update' : operation)

/**
 * For each kind of policy holder, the token metadata key that contains the holder's name. Kinds that are not listed
 * cannot be identified in audit logs.
 */
const NAMED_BY: Readonly<Record<string, string>> = {
  AppRole: 'role_name',
  person: 'username',
  administrator: 'username',
}

export class Usage {
  readonly #granted: Granted
  readonly #rules: readonly { policy: string; rule: PathRule; gives: ReadonlySet<string>; helps: boolean }[]
  readonly #ofRule = new Map<PathRule, Map<string, number>>()
  readonly #ofHolder: ReadonlyMap<PolicyHolder, Map<string, number>>
  readonly #callers = new Map<string, Caller>()
  readonly #written: Map<string, boolean>
  readonly #now: number

  constructor(granted: Granted, now: number) {
    const { holders, policies } = granted
    this.#granted = granted
    this.#now = now
    this.#rules = [...policies.values()].flatMap(({ name, rules }) =>
      rules
        .filter(({ capabilities }) => !capabilities.has('deny'))
        .map((rule) => ({
          policy: name,
          rule,
          gives: new Set([...rule.capabilities].map(useOf)),
          // True if the rule sets sudo, allowed parameters or a minimum wrapping TTL. Another policy may allow the same
          // path but lack these settings, so a request may still depend on this rule.
          helps: rule.capabilities.has('sudo') || rule.parameters.allowed.size + rule.minWrappingTtl > 0,
        })),
    )
    for (const { rule } of this.#rules) this.#ofRule.set(rule, new Map())
    this.#ofHolder = new Map(holders.map((holder) => [holder, new Map()]))
    const paths = [...holders.flatMap(holderPaths), ...[...policies.keys()].flatMap(policyPaths)]
    this.#written = new Map(paths.map((path) => [path, false]))
  }

  add({ who, operation, path, time, outcome, isLogin, isProbe }: AuditRecord): void {
    if (outcome === 'denied' || isLogin || (isProbe && operation === 'read')) return
    if (WRITES.has(operation)) {
      const written = writtenPath(path)
      if (this.#written.has(written)) this.#written.set(written, true)
    }
    const { acls, uses } = this.#caller(who)
    const use = useOf(operation)
    for (const acl of acls) {
      for (const index of grantedBy(acl, use === 'list' || use === 'scan' ? 'list' : 'read', path)) {
        const found = this.#rules[Number(index)]
        if (found === undefined || !(found.helps || found.gives.has(use))) continue
        advance(this.#ofRule.get(found.rule), use, time)
        for (const last of uses) advance(last, found.policy, time)
      }
    }
  }

  lastOfHolder(holder: PolicyHolder, policy: string): number | undefined {
    return this.#ofHolder.get(holder)?.get(policy)
  }

  /**
   * Returns when a rule's capability was last used. Any use of the rule counts as a use of `sudo`, because the logs do
   * not show which requests needed `sudo`.
   */
  lastOfRule(rule: PathRule, capability: Capability): number | undefined {
    const uses = this.#ofRule.get(rule)
    return capability === 'sudo' && uses?.size ? Math.max(...uses.values()) : uses?.get(useOf(capability))
  }

  /**
   * Returns whether the policy or its holder (a role, person or group) was created or changed during the review period.
   * If so, the grant may be too new to have been used.
   */
  wasWritten(policy: string, holder?: PolicyHolder): boolean {
    return [...policyPaths(policy), ...(holder ? holderPaths(holder) : [])].some((path) => this.#written.get(path))
  }

  #caller(who: AuditCaller): Caller {
    const key = `${who.kind}\n${who.name}\n${nameIn(who, 'role_name')}\n${who.policies.join('\n')}`
    const known = this.#callers.get(key)
    if (known !== undefined) return known
    const { holders } = this.#granted
    const named = holders.filter(({ kind, name }) => nameIn(who, NAMED_BY[kind]) === name.toLowerCase())
    const unnamed = holders.filter(({ kind }) => NAMED_BY[kind] === undefined)
    const isOtherLogin = named.length === 0 && who.kind !== 'token' && nameIn(who, 'role_name') === ''
    const today = (isOtherLogin ? unnamed : named).flatMap(({ policies }) => [policies, [...policies, ...who.policies]])
    const sets = new Map([who.policies, ...today].map((names) => [[...new Set(names)].sort().join('\n'), names]))
    const caller = {
      acls: [...sets.values()].map((names) => this.#compile(names)),
      // A token that did not come from a login could belong to anyone. Count its requests for every policy holder.
      uses: (who.kind === 'token' ? holders : [...named, ...unnamed]).flatMap((one) => this.#ofHolder.get(one) ?? []),
    }
    if (this.#callers.size === MAX_CACHED_CALLERS) this.#callers.clear()
    this.#callers.set(key, caller)
    return caller
  }

  #compile(names: readonly string[]): Acl {
    const single = this.#rules.flatMap(({ policy, rule }, index) =>
      names.includes(policy)
        ? { name: String(index), rules: [{ ...withoutConditions(rule), capabilities: FINDS }], warnings: [] }
        : [],
    )
    return aclOf(single, this.#now)
  }
}

function nameIn({ metadata }: AuditCaller, key: string | undefined): string {
  const name = key === undefined ? undefined : metadata[key]
  return typeof name === 'string' ? name.toLowerCase() : ''
}

function advance(times: Map<string, number> | undefined, key: string, time: number): void {
  if (time > (times?.get(key) ?? 0)) times?.set(key, time)
}

const policyPaths = (name: string) => [`sys/policies/acl/${name}`, `sys/policy/${name}`]
const holderPaths = ({ path }: PolicyHolder) => [path, `${path}/policies`].map(writtenPath)
/**
 * Normalizes the path of a write request. A write to one group counts as a write to all groups, because the log does
 * not always name the group. The name is missing if the request used the group's ID, and hashed if it was in the
 * request body.
 */
const writtenPath = (path: string) => path.toLowerCase().replace(/^(identity\/group)\/.*/, '$1')
