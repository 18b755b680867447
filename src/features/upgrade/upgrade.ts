/**
 * Brings a hub from any release to today's form.
 *
 * Invariant: only steps that were shown and approved run, and the hub counts as upgraded only when no migration finds
 * anything.
 */
import { errorCode } from '../../base/findings/coded-error.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Migration, UpgradeContext, UpgradeStep } from './migration.ts'

export interface UpgradePlan {
  readonly steps: readonly UpgradeStep[]
  /** False if more can be planned only after these steps. */
  readonly isComplete: boolean
}

export interface Upgraded {
  readonly changes: readonly string[]
  readonly next: readonly string[]
  readonly isDeclined: boolean
}

export const changesOf = ({ steps }: UpgradePlan): string[] => steps.flatMap(({ changes }) => changes)

export async function planUpgrade(migrations: readonly Migration[], context: UpgradeContext): Promise<UpgradePlan> {
  const steps: UpgradeStep[] = []
  for (const migration of migrations) {
    try {
      const step = await migration(context)
      if (step !== undefined) steps.push(step)
    } catch (error) {
      if (steps.length === 0 || errorCode(error) !== 'upgrade-needed') throw error
      return { steps, isComplete: false }
    }
  }
  return { steps, isComplete: true }
}

export async function upgradeHub(
  migrations: readonly Migration[],
  context: UpgradeContext,
  approve: (plan: UpgradePlan) => Promise<boolean>,
): Promise<Upgraded> {
  const changes: string[] = []
  const next = new Set<string>()
  for (;;) {
    const plan = await planUpgrade(migrations, context)
    if (plan.steps.length === 0) return { changes, next: [...next], isDeclined: false }
    const undone = plan.steps.find((step) => step.changes.every((change) => changes.includes(change)))
    if (undone !== undefined)
      throw new CommandError('upgrade-unfinished', `a step did not take effect: ${undone.changes.join('; ')}`)
    if (!(await approve(plan))) return { changes, next: [...next], isDeclined: true }
    for (const step of plan.steps) {
      context.signal.throwIfAborted()
      for (const line of await step.run()) next.add(line)
      changes.push(...step.changes)
    }
  }
}
