/** The order of an apply: wait for other writers, plan, ask, then write under the lease. */
import { type ApplyResult, NOTHING_DONE } from '../apply/result.ts'
import { awaitTurn, type Turn, withLease } from '../lease/lease.ts'
import type { LeaseSession } from '../lease/stored.ts'
import { isMountReady, type Plan } from '../plan/index.ts'
import { type Connected, recordEnvironment } from '../runtime/check-environment.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type ExecuteOptions, executePlan } from './execute-plan.ts'
import { requireCurrentCheckout } from './older-checkout.ts'
import { countChanges } from '../plan/summary.ts'
import { publishOrders } from './host-orders.ts'
import { isComplete } from './publish.ts'

interface Planned extends Pick<ExecuteOptions, 'access' | 'resolved'> {
  readonly hub: OpenHub
  readonly plan: Plan
}

interface ApplySteps<P extends Planned> {
  readonly project?: string | undefined
  /** Called again if another command wrote between planning and approval. */
  readonly plan: () => Promise<P>
  readonly approve: (plan: Plan) => Promise<boolean>
  readonly publish: (planned: P, applied: ApplyResult) => Promise<void>
}

/** `applied` is undefined if the plan was declined. */
type WithResult<P> = P & { readonly applied: ApplyResult | undefined }

/** A plan without changes takes no lease. */
export async function applyInTurn<P extends Planned>(
  session: Connected & LeaseSession,
  steps: ApplySteps<P>,
): Promise<WithResult<P>> {
  const { project } = steps
  const attempt = async (turn?: Turn): Promise<WithResult<P>> => {
    const planned = await steps.plan()
    const { hub, plan, access, resolved } = planned
    requireCurrentCheckout(plan)
    const isIdle = countChanges(plan) === 0
    if (!isIdle && !(await steps.approve(plan))) return { ...planned, applied: undefined }
    const hasMount = isMountReady(plan)
    const write = async (): Promise<WithResult<P>> => {
      if (isIdle && hasMount) await recordEnvironment(session)
      const applied = isIdle ? NOTHING_DONE : await executePlan(hub, plan, { ...session, access, resolved })
      await steps.publish(planned, applied)
      if (isComplete(plan, applied, session.signal)) await publishOrders({ ...session, ...hub }, plan)
      return { ...planned, applied }
    }
    if (isIdle || !hasMount) return write()
    // The second attempt plans under the lease, so there is never a third.
    return withLease(session, { project, turn }, (isOutdated) => (isOutdated ? attempt() : write()))
  }
  return attempt(await awaitTurn(session, project))
}
