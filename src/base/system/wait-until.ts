/** Polls for a condition that has no event to listen for, such as another process exiting. */
import { setTimeout as sleep } from 'node:timers/promises'

export interface WaitOptions {
  readonly waitMs: number
  /** The polling interval. The default of 400 ms is suitable for requests to a server. */
  readonly intervalMs?: number
  readonly signal?: AbortSignal | undefined
}

/**
 * Calls `read` repeatedly (at least once) until `isDone` returns true or the wait times out. Returns the last result in
 * either case.
 */
export async function waitUntil<T>(
  { waitMs, intervalMs = 400, signal }: WaitOptions,
  read: () => T | Promise<T>,
  isDone: (value: T) => boolean = Boolean,
): Promise<T> {
  const [wall, monotonic] = [Date.now(), performance.now()]
  // The wall clock can be set back, and the monotonic clock stops while the machine is suspended.
  const elapsed = (): number => Math.max(Date.now() - wall, performance.now() - monotonic)
  for (; ; await sleep(intervalMs)) {
    signal?.throwIfAborted()
    const value = await read()
    if (isDone(value) || elapsed() >= waitMs) return value
  }
}
