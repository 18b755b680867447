/**
 * What the steps of this folder work with. `plenum people` and the web UI both take them, so nothing here needs Node.
 */
import type { PeopleHub } from '../../hub/index.ts'
import type { VaultRequester } from '../../vault/index.ts'
import type { Revocation } from '../backups/revocation-events.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { AccessStep } from '../runtime/steps.ts'

export interface PeopleVault extends OperationOptions {
  readonly hub: PeopleHub
  readonly client: VaultRequester
}

/** Adds to the revocation log. It reports a failure as a warning, and does not throw. */
export type LogRemoval = (removal: Revocation) => Promise<void>

/** Logs before the last step, so that a run that was cut off earlier leaves work for a second run, which logs too. */
export function withLog(steps: readonly AccessStep[], log: () => Promise<void>): AccessStep[] {
  const last = steps.findLast(({ says }) => says.length > 0)
  return steps.map((step) => (step === last ? { ...step, take: () => log().then(() => step.take()) } : step))
}
