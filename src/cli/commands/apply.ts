/** `plenum apply`: shows the plan, asks, carries it out and reports the result. */
import type { ApplyResult } from '../../operations/carry-out.ts'
import { CommandError } from '../../operations/failure.ts'
import { type OpenHub, openHub, referencesOf } from '../../operations/open-hub.ts'
import { type Applied, applyHub, isApplied, leavesAlone } from '../../operations/plan-and-apply.ts'
import type { Endpoint } from '../../operations/endpoint.ts'
import { type Plan, planDocument } from '../../plan/index.ts'
import { applySummary, notDoneLines } from '../apply-words.ts'
import type { GlobalOptions } from '../globals.ts'
import { interruptible } from '../interrupt.ts'
import { showingPlans } from '../plan-words.ts'
import { confirmed } from '../question.ts'
import type { Screen } from '../screen.ts'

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

/** Returns the exit status. */
export function reportApplied({ plan, applied }: Applied, screen: Screen): number {
  if (applied !== undefined) return finish(plan, applied, screen)
  screen.say('nothing was changed')
  screen.document({ plan: planDocument(plan), applied: null })
  return 1
}

/** Asks the person at the terminal. @throws {CommandError} if there is nobody to ask and `--yes` was not given. */
export async function mayApply(
  { environment }: Pick<OpenHub, 'environment'>,
  { address }: Pick<Endpoint, 'address'>,
  plan: Plan,
  yes: boolean,
  screen: Screen,
): Promise<boolean> {
  if (yes) return true
  const { length } = plan.changes
  const what = `${length} ${length === 1 ? 'change' : 'changes'} to environment ${environment} at ${address}`
  if (!screen.interactive) {
    throw new CommandError('apply-unconfirmed', `${what} need a yes, and there is nobody to ask`, {
      hint: 'add --yes',
      status: 2,
    })
  }
  return confirmed(`Make ${what}?`)
}

function finish(plan: Plan, applied: ApplyResult, screen: Screen): number {
  const { done, notDone, left } = applied
  for (const line of notDoneLines(notDone, screen.newsPaint)) screen.insist(line)
  if (plan.changes.length > 0) screen.say(applySummary(applied))
  if (left > 0) screen.insist(`interrupted: ${done.length} applied, ${left} left; run it again`)
  screen.document({ plan: planDocument(plan), applied: applied })
  if (leavesAlone(plan))
    screen.fail(
      'what drifted, is blocked or missing was left alone',
      'the plan shows which is which; --overwrite overwrites what drifted',
    )
  return isApplied({ plan, applied }) ? 0 : 1
}
