/** Asks for approval of a plan and reports the result. Shared by all commands that apply a plan. */
import { askAdministrator } from '../core/admin/state.ts'
import type { ApplyResult } from '../core/apply/result.ts'
import { type Applied, isApplied, hasUnappliedFindings } from '../core/reconcile/plan-and-apply.ts'
import type { Endpoint } from '../core/runtime/endpoint.ts'
import { type Plan, planDocument } from '../core/plan/index.ts'
import { applySummary, notDoneLines } from './apply-output.ts'
import type { Flags } from './globals.ts'
import type { Screen } from './screen.ts'
import type { YES } from './shared-options.ts'
import { plural } from '../base/text/plural.ts'
import { confirmOrFail } from './confirm.ts'
import { countChanges } from '../core/plan/summary.ts'
import { plenum } from '../base/findings/command-line.ts'

/** Prints the result of an apply and returns the exit status. */
export function reportApplied({ plan, applied }: Applied, screen: Screen): number {
  if (applied !== undefined) return finish(plan, applied, screen)
  screen.say('nothing was changed')
  screen.document({ plan: planDocument(plan), applied: null })
  return 1
}

/**
 * Asks the user to confirm the plan.
 * @throws {CommandError} if not running in a terminal and `--yes` was not passed.
 */
export async function confirmApply(
  { kind, address }: Pick<Endpoint, 'kind' | 'address'>,
  plan: Plan,
  options: Pick<Flags<typeof YES>, 'yes' | 'environment'>,
  screen: Screen,
): Promise<boolean> {
  const what = `${plural(countChanges(plan), 'change')} to environment ${options.environment} at ${address}`
  if (options.yes === true && kind === 'remote') screen.say(`applying ${what}`)
  return confirmOrFail(`apply ${what}`, options, screen)
}

/** Reports the projects that the plan skips. Returns true if there are any. */
export function reportSkippedProjects({ leftOut = [] }: Plan, screen: Screen): boolean {
  if (leftOut.length === 0) return false
  screen.fail(
    `skipped ${leftOut.map((name) => `project ${name}`).join(', ')} because of a broken reference to a value`,
    'see the plan for the broken references; other projects are not affected',
  )
  return true
}

function finish(plan: Plan, applied: ApplyResult, screen: Screen): number {
  const { done, notDone, left } = applied
  for (const line of notDoneLines(notDone, screen.stderrPaint)) screen.sayAlways(line)
  if (plan.changes.length > 0) screen.say(applySummary(applied))
  if (plan.envVars !== undefined && notDone.length + left === 0)
    screen.say('Airflow gets the changed names under env_vars when it restarts')
  if (plan.hosts !== undefined && notDone.length + left === 0)
    screen.say(`each host takes its files within a minute, and ${plenum('status')} then says how to restart Airflow`)
  if (left > 0)
    screen.sayAlways(`interrupted: ${done.length} applied, ${left} remaining; run the command again to continue`)
  screen.document({ plan: planDocument(plan), applied })
  const blocked = new Set(plan.blocked.map(({ address }) => address))
  const pending = plan.administrator?.changes.filter(({ address }) => blocked.has(address)).length ?? 0
  if (pending > 0)
    screen.fail(
      `could not apply ${plural(pending, 'change')} to policies, roles or mounts`,
      askAdministrator(),
      'administrator-needed',
    )
  if (
    !reportSkippedProjects(plan, screen) &&
    hasUnappliedFindings({
      ...plan,
      blocked: plan.blocked.filter(({ hint }) => pending === 0 || hint !== askAdministrator()),
    })
  )
    screen.fail(
      'some items were skipped because they are blocked, are missing, or were changed outside Plenum',
      'see the plan for details; pass --overwrite to replace values that were changed outside Plenum',
    )
  return isApplied({ plan, applied }) ? 0 : 1
}
