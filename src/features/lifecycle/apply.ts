/** Applies plenum.yaml to Vault, for all projects or for one. Also publishes the data that the web UI needs. */
import { NOTHING_DONE } from '../../core/apply/result.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { executePlan } from '../../core/reconcile/execute-plan.ts'
import { withOneExpiryWarning } from '../../core/reconcile/expiry.ts'
import {
  type Applied,
  type Approve,
  type PlanHubOptions,
  resolvedOf,
  wantedOf,
  warnOfNewExpiry,
} from '../../core/reconcile/plan-and-apply.ts'
import { isComplete, publishAfter } from '../../core/reconcile/publish.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { warnOfOutdatedJobs } from '../../core/schedule/outdated.ts'
import type { VaultClient } from '../../vault/index.ts'
import { planReads, publishIndexes } from '../publish/index.ts'

export interface ApplyHubOptions extends PlanHubOptions {
  readonly approve: Approve
  /** Called after the apply if anything was changed. Receives the client that made the changes. */
  readonly afterChanges?: (endpoint: Endpoint, client: VaultClient) => Promise<void>
}

/** Reports the plan, asks for approval and executes it. @throws {HubReferenceError | CommandError | VaultError} */
export async function applyHub(open: OpenHub, options: ApplyHubOptions): Promise<Applied> {
  const { overwrite = false, atOnce, handOver, project, signal, approve } = options
  const observer = withOneExpiryWarning(options.observer)
  const resolved = resolvedOf(open, project)
  return withVault({
    hub: open,
    observer,
    signal,
    needsStore: 'unless-new',
    enter: options.enter,
    async work(endpoint, client) {
      const { hub, ...wanted } = await wantedOf(open, { resolved, project, client, observer, signal })
      const reads = planReads()
      const plan = await compareWithVault(hub, { ...wanted, client, overwrite, atOnce, handOver, onRead: reads.keep })
      observer.tell({ kind: 'planned', plan })
      const isIdle = plan.changes.length === 0
      if (!isIdle && !(await approve(plan, endpoint))) return { plan, applied: undefined }
      const applied = isIdle ? NOTHING_DONE : await executePlan(hub, plan, { ...wanted, client })
      await publishAfter(hub.hub, plan, applied, { ...wanted, target: hub.target, isApplied: true })
      warnOfOutdatedJobs(open, endpoint, observer)
      await warnOfNewExpiry(hub, applied, { ...wanted, client })
      if (applied.done.length > 0 && !signal.aborted) await options.afterChanges?.(endpoint, client)
      if (isComplete(plan, applied, signal))
        await publishIndexes({ ...hub, endpoint, client, observer, signal, mount: hub.hub.vault.mount }, project, {
          ...reads,
          plan,
        })
      return { plan, applied }
    },
  })
}
