/** Types shared by the modules that change a person's or a group's access. */
import type { PeopleHub } from '../../hub/index.ts'
import type { VaultRequester } from '../../vault/index.ts'
import type { Revocation } from '../backups/revocation-events.ts'
import type { RecordTarget } from '../records/vault-record.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { AccessStep } from '../runtime/steps.ts'

export interface PeopleVault extends OperationOptions {
  readonly hub: PeopleHub & RecordTarget['hub']
  readonly client: VaultRequester
}

/** Adds a removal to the revocation log. A failure is reported as a warning and not thrown. */
export type LogRemoval = (removal: Revocation) => Promise<void>

/**
 * Runs `log` right before the last step. If logging came last, an interruption could lose the log entry for good: a
 * second run would find no steps left, and would log nothing.
 */
export function withLog(steps: readonly AccessStep[], log: () => Promise<void>): AccessStep[] {
  const last = steps.findLast(({ says }) => says.length > 0)
  return steps.map((step) => (step === last ? { ...step, take: () => log().then(() => step.take()) } : step))
}
