/** Applies plenum.yaml to Vault, for all projects or for one. Also publishes the data that the web UI needs. */
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { applyInTurn } from '../../core/reconcile/apply-in-turn.ts'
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
import { outdateApplied } from '../../core/runtime/last-applied.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withVault, usesService, usesLocalVault } from '../../core/runtime/with-vault.ts'
import { warnOfOutdatedJobs } from '../../core/schedule/outdated.ts'
import type { VaultClient } from '../../vault/index.ts'
import { planReads, publishIndexes } from '../publish/index.ts'
import { claimEnvironment } from '../../core/runtime/check-environment.ts'
import { messageOf, usageError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import { recordLogin } from './record-login.ts'
import type { Session } from '../../core/entries/find.ts'

export interface ApplyHubOptions extends PlanHubOptions {
  readonly approve: Approve
  /**
   * Makes the Vault this environment's before planning, if the function agrees. `from` is the environment that the
   * Vault belongs to now. By default, another environment's Vault is refused.
   */
  readonly claim?: ((from: string | undefined) => Promise<boolean>) | undefined
  /** Called after the apply if anything was changed. Receives the client that made the changes. */
  readonly afterChanges?: (endpoint: Endpoint, client: VaultClient) => Promise<void>
  /** Called last, after a complete apply of the whole hub. */
  readonly afterWhole?: ((session: Session) => Promise<void>) | undefined
  /** Called instead of `afterChanges` if nothing was changed. */
  readonly afterNoChanges?: ApplyHubOptions['afterChanges']
}

/** Reports the plan, asks for approval and executes it. @throws {HubReferenceError | CommandError | VaultError} */
export async function applyHub(open: OpenHub, options: ApplyHubOptions): Promise<Applied> {
  const { overwrite = false, atOnce, handOver, project, signal, approve, claim } = options
  if (claim !== undefined && usesLocalVault(open))
    throw usageError(
      `--claim does not apply to ${usesService(open) ? 'the OpenBao service' : 'an embedded environment'}, because each name has its own store`,
      `to rename one, declare both names, run \`plenum promote --from OLD --to ${open.environment} --exact\`, then remove the old name`,
    )
  const observer = withOneExpiryWarning(options.observer)
  const resolved = resolvedOf(open, project)
  return withVault({
    hub: open,
    observer,
    signal,
    needsStore: 'unless-new',
    intent: claim && 'claim',
    enter: options.enter,
    async work(endpoint, client) {
      const session = { ...open, endpoint, client, observer, signal }
      if (claim !== undefined) await claimEnvironment(session, claim)
      const result = await applyInTurn(session, {
        project,
        async plan() {
          const { hub, ...wanted } = await wantedOf(open, { resolved, project, client, observer, signal })
          const reads = planReads()
          const plan = await compareWithVault(hub, {
            ...wanted,
            endpoint,
            prunes: true,
            overwrite,
            atOnce,
            handOver,
            isNewestCommit: options.isNewestCommit,
            onRead: reads.keep,
          })
          if (plan.outdated === undefined) observer.tell({ kind: 'planned', plan })
          return { ...wanted, hub, plan, reads }
        },
        approve: (plan) => approve(plan, endpoint),
        publish: ({ hub, plan, ...wanted }, applied) =>
          publishAfter(hub.hub, plan, applied, {
            ...wanted,
            endpoint,
            environment: hub.environment,
            target: hub.target,
            isApplied: true,
          }),
      })
      const { hub, plan, reads, applied } = result
      if (applied === undefined) return { plan, applied }
      outdateApplied(open)
      warnOfOutdatedJobs(open, endpoint, observer)
      await warnOfNewExpiry(hub, applied, session)
      // An error here must not hide what was applied.
      if (open.target.kind === 'remote' && !signal.aborted)
        await recordLogin(open, client, signal).catch((error: unknown) =>
          warn(observer, `the pipeline's login was not recorded: ${messageOf(error)}`),
        )
      const after = applied.done.length > 0 ? options.afterChanges : options.afterNoChanges
      if (!signal.aborted) await after?.(endpoint, client)
      if (!isComplete(plan, applied, signal)) return { plan, applied }
      const done = { ...hub, endpoint, client, observer, signal, mount: hub.hub.vault.mount }
      await publishIndexes(done, project, { ...reads, plan })
      if (project === undefined && plan.leftOut === undefined) await options.afterWhole?.(done)
      return { plan, applied }
    },
  })
}
