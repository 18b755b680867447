/** Fetches the health status of a running sync. */
import type { Health } from './model/index.ts'

/** How long to wait for the response, in ms. */
const TIMEOUT_MS = 10_000

/**
 * Returns the health of the sync at `url`. Returns undefined if there is no response, or if a program other than sync
 * responds.
 */
export async function fetchSyncHealth(url: string): Promise<Health | undefined> {
  try {
    const answer = await fetch(`${url}/healthz`, { redirect: 'error', signal: AbortSignal.timeout(TIMEOUT_MS) })
    const health: unknown = await answer.json()
    const isHealth = typeof health === 'object' && health !== null && 'status' in health && 'lagSeconds' in health
    return isHealth ? (health as Health) : undefined
  } catch {
    return undefined
  }
}
