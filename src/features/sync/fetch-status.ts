/** Asks a running sync how it does. */
import type { Health } from './model/index.ts'

/** How long to wait for the answer, in ms. */
const TIMEOUT_MS = 10_000

/** Undefined if nothing answers there, or another program does. */
export async function askSync(url: string): Promise<Health | undefined> {
  try {
    const answer = await fetch(`${url}/healthz`, { redirect: 'error', signal: AbortSignal.timeout(TIMEOUT_MS) })
    const health: unknown = await answer.json()
    const isHealth = typeof health === 'object' && health !== null && 'status' in health && 'lagSeconds' in health
    return isHealth ? (health as Health) : undefined
  } catch {
    return undefined
  }
}
