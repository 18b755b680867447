/**
 * A local `plenum ui` opens the browser while it is still writing the entry indexes to Vault. This module waits for
 * those writes to finish, then fires the `published` event.
 */
import type { UiHub } from '../../src/hub/index.ts'
import { pause } from './pause.ts'
import { site } from './site.ts'

const POLL_MS = 1000

let isRunning = site.isPublishing === true

export function isPublishing(): boolean {
  return isRunning
}

export async function awaitPublishing(): Promise<void> {
  if (!isRunning) return
  do {
    await pause(POLL_MS)
    // Ignore failures. If `plenum ui` has stopped, the screens report that when they reload.
    const [now] = await Promise.allSettled([fetch('/ui/hub.json').then((one) => one.json() as Promise<UiHub>)])
    isRunning = now.status === 'fulfilled' && now.value.isPublishing === true
  } while (isRunning)
  dispatchEvent(new Event('published'))
}
