/** Signs in to a `plenum ui` that already serves the hub. */
import type { OperationOptions } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type UiAddressOptions, uiAddressOf } from '../../core/runtime/ui-address.ts'
import { closeVaults, vaultsOf } from './environment-vault.ts'
import { type HandOver, handOver, signInAddress } from './sign-in-link.ts'
import { findInstance } from './instances.ts'

export interface RunningUi {
  readonly pid: number
  readonly address: string
  /** The URL of the sign-in screen for the selected environment. */
  readonly signIn: string
  readonly handOver: HandOver | undefined
}

/**
 * Finds a running `plenum ui` and creates a sign-in link for it. Returns undefined if no instance matches the options.
 * @throws {CommandError}
 */
export async function openRunning(
  hub: OpenHub,
  options: UiAddressOptions & OperationOptions,
): Promise<RunningUi | undefined> {
  if (uiAddressOf(options).publicOrigin !== undefined) return undefined
  const { environment } = hub
  const vaults = vaultsOf(hub, true, options.observer)
  try {
    const found = await findInstance(hub, vaults, options)
    if (found === undefined) return undefined
    // Fail if the environment's embedded server has never run. Starting a new `plenum ui` would fail with the same
    // error.
    await vaults.get(environment)?.use(async () => undefined)
    const { pid, origin: address } = found
    return {
      pid,
      address,
      signIn: signInAddress(found, environment),
      handOver: await handOver(vaults, environment, found, options),
    }
  } finally {
    await closeVaults(vaults)
  }
}
