/** Polls for a state that nothing announces, such as the end of another process. */
import { setTimeout as sleep } from 'node:timers/promises'

export interface WaitOptions {
  readonly waitMs: number
  /** Default: 400, which suits a request to a server. */
  readonly intervalMs?: number
  readonly signal?: AbortSignal | undefined
}

/** Calls `read` at least once, until `isDone` or the time is up, and returns its last result in both cases. */
export async function waitUntil<T>(
  { waitMs, intervalMs = 400, signal }: WaitOptions,
  read: () => T | Promise<T>,
  isDone: (value: T) => boolean = Boolean,
): Promise<T> {
  for (const deadline = Date.now() + waitMs; ; await sleep(intervalMs)) {
    signal?.throwIfAborted()
    const value = await read()
    if (isDone(value) || Date.now() >= deadline) return value
  }
}
