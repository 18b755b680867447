/** `plenum apply`: shows the plan, asks for confirmation, executes the plan and reports the result. */
import { openHub, referencesOf, type OpenHub, reopenHub } from '../../../core/runtime/open-hub.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { showingPlans } from '../../../terminal/plan-output.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { reportApplied, confirmApply } from '../../../terminal/apply-report.ts'
import { applyHub } from '../apply.ts'
import type { ApplyFlags } from './options.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { notDoneLines } from '../../../terminal/apply-output.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { ProblemsError } from '../../../base/findings/failure.ts'
import { countChanges } from '../../../core/plan/summary.ts'
import type { Approve } from '../../../core/reconcile/plan-and-apply.ts'

export async function apply(options: ApplyFlags, screen: Screen): Promise<number> {
  const { all = false, overwrite, atOnce, handOver, project } = options
  const hub = { ...openHub(options, screen, referencesOf(project)), renamedFrom: options.renamedFrom }
  const confirmClaim = (from: string | undefined): Promise<boolean> => {
    if (from !== undefined) screen.warn(`environment ${visible(from)} will no longer be able to use this Vault`)
    return confirmOrFail(`claim this Vault for environment ${hub.environment}`, options, screen)
  }
  // With --project, the token may be unable to read the other projects' entries.
  const isCompared = project === undefined && hub.hub.entries.some(({ rotate }) => rotate !== undefined)
  const rotation = isCompared ? await import('../../rotate/index.ts') : undefined
  const monitor = hub.target.maintenance && (await import('../../monitor/cli/index.ts'))
  const result = await interruptible((signal) =>
    applyHub(hub, {
      overwrite,
      atOnce,
      handOver,
      project,
      claim: options.claim === true ? confirmClaim : undefined,
      approve: (plan, where) => confirmApply(where, plan, options, screen),
      afterWhole: monitor && ((session) => monitor.offerSettings(session, options, screen)),
      observer: showingPlans(screen, all),
      signal,
      ...rotation?.sharedUserChecks(hub, { observer: screen, signal }),
    }),
  )
  return reportApplied(result, screen)
}

/**
 * Applies what promoted entries need: policies, roles, the names under `env_vars` and the hosts' files. If the plan
 * would also change an entry, or cannot be made on this machine, it only says to apply. Returns the exit status.
 */
export async function applyAccess(open: OpenHub, options: Pick<ApplyFlags, 'yes'>, screen: Screen): Promise<number> {
  const { environment } = open
  const leave = (why: string): void =>
    screen.warn(`nothing was applied, because ${why}`, `run ${plenum('apply', environment)}`)
  const approve: Approve = async (plan, where) => {
    if (plan.changes.some(({ kind }) => kind !== 'policy' && kind !== 'role')) {
      leave('plenum.yaml has other changes too')
      return false
    }
    showingPlans(screen, false).tell({ kind: 'planned', plan })
    return confirmApply(where, plan, { ...options, environment }, screen)
  }
  try {
    const hub = reopenHub(open, 'required')
    const { plan, applied } = await interruptible((signal) => applyHub(hub, { approve, observer: screen, signal }))
    for (const line of notDoneLines(applied?.notDone ?? [], screen.stderrPaint)) screen.sayAlways(line)
    if (applied === undefined || applied.notDone.length + applied.left > 0) return applied === undefined ? 0 : 1
    if (countChanges(plan) > 0)
      screen.say(`applied; ${plenum('status', environment)} says whether Airflow needs a restart`)
    return 0
  } catch (error) {
    if (!(error instanceof ProblemsError)) throw error
    leave(`this machine lacks a value of plenum.yaml: ${error.problems[0]?.message}`)
    return 0
  }
}
