/**
 * Changes access permissions in a series of steps. All steps are shown to the user first and run only after
 * confirmation. The order of the steps makes it possible to finish an interrupted change by rerunning the command.
 */
import type { Hub } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import type { Endpoint } from './endpoint.ts'
import type { OperationOptions } from './observer.ts'
import type { OpenHub } from './open-hub.ts'
import type { PreviewOptions } from './preview.ts'
import { withVault } from './with-vault.ts'

export type PeopleOptions = OperationOptions

export interface AccessOptions extends PeopleOptions {
  /** The URL of the web UI. Default: the default address of `plenum ui`. */
  readonly url?: string | undefined
  /** Asks for confirmation. Only called if there is at least one step. `address` is the Vault address. */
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
  /** The lines that describe the step. If empty, there is nothing to do and the step is skipped. */
  readonly says: readonly string[]
  take(): Promise<void>
}

export function atVault<T>(
  open: OpenHub,
  { observer, signal, preview }: PeopleOptions & PreviewOptions,
  work: (at: AtVault & { readonly endpoint: Endpoint }) => Promise<T>,
): Promise<T> {
  return withVault({
    hub: open,
    observer,
    signal,
    needsStore: 'unless-new',
    readOnly: preview !== undefined,
    work: (endpoint, client) => work({ hub: open.hub, endpoint, client, observer, signal }),
  })
}

export async function executeAccessSteps(
  { client }: AtVault,
  all: readonly AccessStep[],
  { approve, preview }: AccessOptions & PreviewOptions,
): Promise<AccessChanged> {
  const steps = all.flatMap(({ says }) => says)
  if (steps.length === 0) return { outcome: 'unchanged', steps }
  if (preview !== undefined) {
    // An indented line belongs to the same change as the line above it.
    for (const change of steps.join('\n').split(/\n(?! )/)) preview(change)
    return { outcome: 'declined', steps }
  }
  if (!(await approve(steps, client.address))) return { outcome: 'declined', steps }
  for (const step of all) if (step.says.length > 0) await step.take()
  return { outcome: 'changed', steps }
}
