/** Fetches the health status of a running sync. */
import { parseRecord } from '../../base/json/record.ts'
import { HttpError, sendRequest } from '../../base/system/http.ts'
import type { Health } from './model/index.ts'

/** How long to wait for the response, in ms. */
const TIMEOUT_MS = 10_000

/**
 * Returns the health of the sync at `url`. Returns undefined if there is no response, or if a program other than sync
 * responds.
 */
export async function fetchSyncHealth(url: string): Promise<Health | undefined> {
  try {
    const { body } = await sendRequest(`${url}/healthz`, { signal: AbortSignal.timeout(TIMEOUT_MS) })
    const health = parseRecord(String(body)) ?? {}
    return 'status' in health && 'lagSeconds' in health ? (health as unknown as Health) : undefined
  } catch (error) {
    if (error instanceof HttpError) return undefined
    throw error
  }
}
