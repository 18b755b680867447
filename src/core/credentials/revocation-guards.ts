/** Prevents commands that write policies or issue credentials from undoing a revocation. */
import { shellQuote } from '../../airflow/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { roleName } from '../../hub/access/access.ts'
import { denialsIn, hasDenial, type Hub } from '../../hub/index.ts'
import type { Actual, Blocked, Change, Plan } from '../plan/index.ts'
import { readPolicy, type VaultClient } from '../../vault/index.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { plenum } from '../../base/findings/command-line.ts'

export function liftHint(of: string): string {
  return `when the incident is over, run ${plenum(`revoke ${shellQuote(of)} --lift`)}`
}

/** Drops planned changes to policies with deny rules from `plenum revoke`, and blocks those that could bypass them. */
export function withoutRevoked(
  plan: Plan,
  actual: readonly Actual[],
  observer: Observer,
  safe: readonly string[] = [],
): Plan {
  const held = new Map<string, string>()
  for (const one of actual) {
    const rules = one.kind === 'policy' ? one.settings['rules'] : undefined
    if (typeof rules === 'string' && hasDenial(rules)) held.set(one.address, rules)
  }
  const blocked = new Map<string, Blocked>()
  for (const of of new Set([...held.values()].flatMap(denialsIn).map((denial) => denial.of))) {
    warn(
      observer,
      `${of} is revoked, so the policies that enforce the revocation are left unchanged`,
      liftHint(of),
      'revocation-in-force',
    )
    for (const { kind, address } of plan.changes.filter(
      (change) => mayBypass(change, of) && !safe.includes(change.address),
    ))
      blocked.set(address, { kind, address, text: `this could bypass the revocation of ${of}`, hint: liftHint(of) })
  }
  if (held.size === 0) return plan
  const changes = plan.changes.filter(({ address }) => !held.has(address) && !blocked.has(address))
  return { ...plan, changes, blocked: [...plan.blocked, ...blocked.values()] }
}

/**
 * Returns the addresses of the new policies that bypass no revocation. The pages' role reads no value, and
 * `core/apply` creates the writer's policy with Airflow's deny rules.
 */
export function safePolicies(hub: Hub): string[] {
  return (['page', 'writer'] as const).map((kind) => `policy:${roleName(hub, { kind })}`)
}

/** A revocation's deny rules cover only the paths and policies that existed at the time. */
function mayBypass({ action, kind, address, place }: Change, of: string): boolean {
  if (action !== 'create') return false
  return kind === 'policy' ? /^(?:connection|variable):/.test(of) : address === of && place !== undefined
}

/**
 * Checks whether the role is revoked.
 *
 * Returns false if the token cannot read the role's policy, so the caller might issue a secret ID for a revoked role.
 * That is safe. The new secret ID grants no access while the role is revoked, and the revocation cannot be lifted while
 * that secret ID exists.
 */
export async function isRoleRevoked(client: VaultClient, role: string, signal?: AbortSignal): Promise<boolean> {
  return denialsIn(await unlessDenied(() => readPolicy(client, role, signal))).some(({ isWhole }) => isWhole)
}
