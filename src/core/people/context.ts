/**
 * Types shared by the access changes in this folder. Both `plenum people` and the web UI run these changes, so nothing
 * here depends on Node.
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

/** Adds a removal to the revocation log. A failure is reported as a warning and not thrown. */
export type LogRemoval = (removal: Revocation) => Promise<void>

/**
 * Runs `log` right before the last step rather than after it. If the command is interrupted before logging, a step is
 * still left to do, so repeating the command also writes the log entry.
 */
export function withLog(steps: readonly AccessStep[], log: () => Promise<void>): AccessStep[] {
  const last = steps.findLast(({ says }) => says.length > 0)
  return steps.map((step) => (step === last ? { ...step, take: () => log().then(() => step.take()) } : step))
}
