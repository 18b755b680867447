/** Keeps the commands that write policies and issue credentials from undoing a revocation. */
import { shellQuote } from '../../airflow/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { denialsIn, hasDenial } from '../../hub/index.ts'
import type { Actual, Plan } from '../plan/index.ts'
import { readPolicy, type VaultClient } from '../../vault/index.ts'
import { type Observer, warn } from '../runtime/observer.ts'

export function liftHint(of: string): string {
  return `when the emergency is over: \`plenum revoke ${shellQuote(of)} --lift\``
}

/** Takes the policies that hold a denial out of a plan, and says so. */
export function withoutRevoked(plan: Plan, actual: readonly Actual[], observer: Observer): Plan {
  const held = new Map<string, string>()
  for (const one of actual) {
    const rules = one.kind === 'policy' ? one.settings['rules'] : undefined
    if (typeof rules === 'string' && hasDenial(rules)) held.set(one.address, rules)
  }
  for (const of of new Set([...held.values()].flatMap(denialsIn).map((denial) => denial.of))) {
    warn(observer, `${of} is revoked: the policies that deny it stay as they are`, liftHint(of), 'revocation-in-force')
    if (mayOpen(plan, of))
      warn(
        observer,
        `this plan adds a path or a policy that the revocation of ${of} does not cover`,
        `run \`plenum revoke ${shellQuote(of)}\` again afterwards`,
        'revocation-in-force',
      )
  }
  return held.size === 0 ? plan : { ...plan, changes: plan.changes.filter(({ address }) => !held.has(address)) }
}

/** A denial names the paths and is in the policies that existed when it was written. */
function mayOpen({ changes }: Plan, of: string): boolean {
  const isOfEntry = /^(?:connection|variable):/.test(of)
  return changes.some(
    ({ action, kind, address, place }) =>
      action === 'create' && (kind === 'policy' ? isOfEntry : address === of && place !== undefined),
  )
}

/**
 * False also if the token may not read the role's policy. A secret-id that it then issues opens nothing, and the
 * revocation is not lifted while that exists.
 */
export async function isRoleRevoked(client: VaultClient, role: string, signal?: AbortSignal): Promise<boolean> {
  return denialsIn(await unlessDenied(() => readPolicy(client, role, signal))).some(({ isWhole }) => isWhole)
}
