/** `plenum apply`: shows the plan, asks for confirmation, executes the plan and reports the result. */
import { openHub, referencesOf } from '../../../core/runtime/open-hub.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { showingPlans } from '../../../terminal/plan-output.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { reportApplied, confirmApply } from '../../../terminal/apply-report.ts'
import { applyHub } from '../apply.ts'
import type { ApplyFlags } from './options.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'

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
