/**
 * Runs the embedded server for the duration of a command, as `plenum run` does. Also starts a stopped OpenBao
 * service, which then stays running.
 */
import { findHub } from '../../../core/runtime/find-hub.ts'
import type { HubOptions } from '../../../core/runtime/open-hub.ts'
import { readBytes, decodeLossy } from '../../../base/text/index.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'

const ENVIRONMENTS_KEY = /^["']?environments["']?\s*:/m
const LOCAL_VAULT = /\bembedded\b|\bvault["']?\s*:\s*["']?service\b|^["']?store["']?\s*:/m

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
  if (!mayStartOnDemand(options)) return work(undefined)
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
  if (!mayStartOnDemand(options)) return []
  const { previewOnDemand } = await import('./hold.ts')
  return interruptible((signal) => previewOnDemand(options, signal, screen))
}

/** Uses regexes, so that `plenum exec` on an external Vault can start without loading the YAML parser. */
function mayStartOnDemand({ hub }: HubOptions): boolean {
  const text = decodeLossy({ bytes: readBytes(findHub(hub).file) })
  return LOCAL_VAULT.test(text) || !ENVIRONMENTS_KEY.test(text)
}
