/** Serves a hub with `store` as `plenum run` does, for other commands that need its embedded server while they run. */
import { findHub } from '../../../core/runtime/find-hub.ts'
import type { HubOptions } from '../../../core/runtime/open-hub.ts'
import { readBytes, textWithGaps } from '../../../base/text/index.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'

const STORE_KEY = /^["']?store["']?\s*:/m

/** `work` gets the server's address if it is held for this command. @throws {CommandError | VaultError} */
export async function withServerOnDemand<T>(
  options: HubOptions,
  screen: Screen,
  work: (address: string | undefined) => Promise<T>,
): Promise<T> {
  // `plenum exec` starts services without loading the YAML parser.
  if (!STORE_KEY.test(textWithGaps({ bytes: readBytes(findHub(options.hub).file) }))) return work(undefined)
  const { holdOnDemand, tellApplied } = await import('./hold.ts')
  const held = await interruptible((signal) => holdOnDemand(options, signal, screen))
  try {
    if (held !== undefined) tellApplied(held.report, screen)
    return await work(held?.endpoint.address)
  } finally {
    await held?.release()
  }
}
