/** `plenum plan`: shows what apply would do, without printing any values. */
import { findingsOfPlan } from '../../../core/reconcile/report-findings.ts'
import { openHub, referencesOf } from '../../../core/runtime/open-hub.ts'
import { planHub } from '../../../core/reconcile/plan-and-apply.ts'
import { isEmptyPlan, planDocument, renderPlan } from '../../../core/plan/index.ts'
import { reportSkippedProjects } from '../../../terminal/apply-report.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { reportingToCi } from '../../../terminal/ci-report.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { ApplyFlags, PlanFlags } from './options.ts'

const STATUS_CHANGES = 3

export async function plan(
  options: PlanFlags & Pick<ApplyFlags, 'claim' | 'renamedFrom'>,
  screen: Screen,
): Promise<number> {
  const { all = false, overwrite, atOnce, handOver, project, exitCode = false, sarif } = options
  return reportingToCi(sarif, screen, async (observer) => {
    const hub = { ...openHub(options, observer, referencesOf(project)), renamedFrom: options.renamedFrom }
    const made = await interruptible((signal) =>
      planHub(hub, { overwrite, atOnce, handOver, project, observer, signal, claims: options.claim }),
    )
    screen.print(renderPlan(made, { paint: screen.paint, all, now: Date.now() }))
    screen.document(planDocument(made))
    const status = reportSkippedProjects(made, screen) ? 1 : exitCode && !isEmptyPlan(made) ? STATUS_CHANGES : 0
    return { status, findings: findingsOfPlan(hub.hub, made) }
  })
}
