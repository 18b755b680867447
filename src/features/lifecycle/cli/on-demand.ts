/**
 * Runs the embedded server for the duration of a command, as `plenum run` does. Applies only if plenum.yaml has a
 * `store` key.
 */
import { findHub } from '../../../core/runtime/find-hub.ts'
import type { HubOptions } from '../../../core/runtime/open-hub.ts'
import { readBytes, decodeLossy } from '../../../base/text/index.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'

const STORE_KEY = /^["']?store["']?\s*:/m

/**
 * Runs `work`, starting the embedded server on demand. `work` receives the server's address, or undefined if no
 * on-demand server is used, for example with an external Vault.
 * @throws {CommandError | VaultError}
 */
export async function withServerOnDemand<T>(
  options: HubOptions,
  screen: Screen,
  work: (address: string | undefined) => Promise<T>,
): Promise<T> {
  if (!setsStore(options)) return work(undefined)
  const { holdOnDemand, reportStartupApply } = await import('./hold.ts')
  const held = await interruptible((signal) => holdOnDemand(options, signal, screen))
  try {
    if (held !== undefined) reportStartupApply(held.report, screen)
    return await work(held?.endpoint.address)
  } finally {
    await held?.release()
  }
}

/** Returns the changes that `withServerOnDemand` would make at startup. @throws {CommandError | VaultError} */
export async function previewServerOnDemand(options: HubOptions, screen: Screen): Promise<string[]> {
  if (!setsStore(options)) return []
  const { previewOnDemand } = await import('./hold.ts')
  return interruptible((signal) => previewOnDemand(options, signal, screen))
}

/**
 * Checks whether plenum.yaml has a `store` key. Uses a regex, so that `plenum exec` can start without loading the YAML
 * parser.
 */
function setsStore({ hub }: HubOptions): boolean {
  return STORE_KEY.test(decodeLossy({ bytes: readBytes(findHub(hub).file) }))
}
