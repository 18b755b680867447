/** Turns `airflow_writes` on for a developer's own store, unless plenum.yaml decides. */
import type { Hub, VaultTarget } from '../../hub/index.ts'
import { withSettings } from '../../hub/pages.ts'
import { isWritingUndecided } from '../../hub/rules/airflow-writes.ts'

export function withOwnStoreWrites<T extends { hub: Hub; environment: string; target: VaultTarget }>(open: T): T {
  const { hub, environment, target: declared } = open
  if (declared.kind !== 'embedded' || !isWritingUndecided(open)) return open
  const target = { ...declared, airflowWrites: true, airflowWritesVariables: true }
  const environments = new Map(hub.environments).set(environment, target)
  return { ...open, hub: withSettings(hub, { environments }), target }
}
