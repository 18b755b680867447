/**
 * A change of access is a list of steps. All are decided and shown first, and none is taken without a yes. Their order lets
 * the same call finish a change that was interrupted.
 */
import type { Hub } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import type { OperationOptions } from './observer.ts'
import type { OpenHub } from './open-hub.ts'
import { withVault } from './with-vault.ts'

export type PeopleOptions = OperationOptions

export interface AccessOptions extends PeopleOptions {
  /** Where people open the page. Default: where `plenum ui` listens without options. */
  readonly url?: string | undefined
  /** Only called if there is a step. `address` is the Vault's. */
  readonly approve: (steps: readonly string[], address: string) => Promise<boolean>
}

export interface AccessChanged {
  readonly outcome: 'changed' | 'unchanged' | 'declined'
  readonly steps: readonly string[]
}

export interface AtVault extends PeopleOptions {
  readonly hub: Hub
  readonly client: VaultClient
}

export interface AccessStep {
  /** Empty if there is nothing to do; the step is then left out. */
  readonly says: readonly string[]
  take(): Promise<void>
}

export function atVault<T>(
  open: OpenHub,
  { observer, signal }: PeopleOptions,
  work: (at: AtVault) => Promise<T>,
): Promise<T> {
  return withVault({
    hub: open,
    observer,
    signal,
    needsStore: 'unless-new',
    work: (_, client) => work({ hub: open.hub, client, observer, signal }),
  })
}

export async function takeSteps(
  { client }: AtVault,
  all: readonly AccessStep[],
  { approve }: AccessOptions,
): Promise<AccessChanged> {
  const steps = all.flatMap(({ says }) => says)
  if (steps.length === 0) return { outcome: 'unchanged', steps }
  if (!(await approve(steps, client.address))) return { outcome: 'declined', steps }
  for (const step of all) if (step.says.length > 0) await step.take()
  return { outcome: 'changed', steps }
}
