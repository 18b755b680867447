/** Counts a plan's changes by action, and its other resources by status. */
import type { Change, Plan } from './plan.ts'

type Counted = Change['action'] | 'unchanged' | 'drifted' | 'blocked' | 'missing' | 'unmanaged'

export const countChanges = ({ changes, envVars = [], hosts = [] }: Plan): number =>
  changes.length + envVars.length + hosts.length

export function summaryOf(plan: Plan): Readonly<Record<Counted, number>> {
  const count = (action: Change['action']): number => plan.changes.filter((change) => change.action === action).length
  return {
    create: count('create'),
    update: count('update'),
    mark: count('mark'),
    delete: count('delete'),
    unchanged: plan.unchanged,
    drifted: plan.drifted.length,
    blocked: plan.blocked.length,
    missing: plan.missing.length,
    unmanaged: plan.unmanaged.length,
  }
}
