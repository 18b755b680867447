/** `plenum apply`: shows the plan, asks, carries it out and reports the result. */
import { openHub, referencesOf } from '../../../core/runtime/open-hub.ts'
import { applyHub } from '../../../core/reconcile/plan-and-apply.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { showingPlans } from '../../../terminal/plan-output.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { reportApplied, mayApply } from '../../../terminal/apply-report.ts'

export interface ApplyCommandOptions extends GlobalOptions {
  readonly yes?: boolean
  readonly overwrite?: boolean
  readonly atOnce?: boolean
  readonly all?: boolean
  readonly project?: string
}

export async function apply(options: ApplyCommandOptions, screen: Screen): Promise<number> {
  const { all = false, overwrite, atOnce, project, yes = false } = options
  const hub = openHub(options, screen, referencesOf(project))
  const result = await interruptible((signal) =>
    applyHub(hub, {
      overwrite,
      atOnce,
      project,
      approve: (plan, where) => mayApply(hub, where, plan, yes, screen),
      observer: showingPlans(screen, all),
      signal,
    }),
  )
  return reportApplied(result, screen)
}
