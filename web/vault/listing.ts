/** Loads an environment's entries, and keeps the latest list, so that returning to it shows it at once. */
import type { Listing } from '../../src/features/ui/routes/list.ts'
import { askWithWarnings } from './api.ts'
import { sessions, tokenFor } from './session.ts'
import { warningText } from '../format.ts'
export interface Inventory extends Listing {
  readonly readAt: number
}

const SHARED_MS = 2000

/** By token, because the next user may see less. */
const latest = new Map<string, Inventory>()
const started = new Map<string, Promise<Inventory>>()

addEventListener('session', () => {
  const tokens = new Set(sessions.values().map(({ token }) => token))
  for (const token of latest.keys()) if (!tokens.has(token)) latest.delete(token)
})

export function latestInventory(env: string): Inventory | undefined {
  return latest.get(sessions.get(env)?.token ?? '')
}

/** Starts loading for the next `readInventory`, so that the home route and the screen it leads to load only once. */
export function preloadInventory(env: string): Promise<Inventory> {
  const token = tokenFor(env)
  const reading = readInventory(env)
  started.set(token, reading)
  const expire = () => setTimeout(() => started.delete(token), SHARED_MS)
  reading.then(expire, expire)
  return reading
}

export async function readInventory(env: string, isLive = false): Promise<Inventory> {
  const token = tokenFor(env)
  const preloaded = started.get(token)
  started.delete(token)
  if (preloaded !== undefined && !isLive) return preloaded
  const readAt = Date.now()
  const { result, warnings } = await askWithWarnings(env, 'list', { isLive })
  const inventory = { ...result, notices: [...result.notices, ...warnings.map(warningText)], readAt }
  if (sessions.get(env)?.token === token) latest.set(token, inventory)
  return inventory
}
