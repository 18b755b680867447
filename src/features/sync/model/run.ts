/**
 * The main loop of `plenum sync`: runs sync cycles until it is stopped. While the database or Vault is unreachable, it
 * retries with exponential backoff. After recovery, a full cycle picks up any missed changes.
 *
 * Invariant: the loop retries only failures that may be temporary. A usage error or a bug stops it.
 */
import type { Finding } from '../../../sources/read/found.ts'
import type { Outcome } from './outcome.ts'
import type { PassResult } from './pass.ts'
import { backoff, type Outage, outageOf } from './outage.ts'

export type SyncEvent =
  /** An entry was changed or needs attention. The event is not repeated while the outcome stays the same. */
  | { readonly kind: 'object'; readonly address: string; readonly outcome: Outcome }
  | { readonly kind: 'finding'; readonly finding: Finding }
  | { readonly kind: 'pass'; readonly result: PassResult; readonly durationMs: number }
  | { readonly kind: 'trouble'; readonly trouble: Outage; readonly retryInMs: number }
  | { readonly kind: 'recovered'; readonly afterMs: number }

/** The part of `Passes` that the loop uses. */
export interface RunnablePasses {
  full(): Promise<PassResult>
  changes(withTroubles: boolean): Promise<PassResult>
}

export interface RunOptions {
  readonly passes: RunnablePasses
  /** Time between two sync cycles, in ms. */
  readonly intervalMs: number
  /**
   * Time between full sync cycles, in ms. Only a full cycle detects an entry that changed in Vault while its row stayed
   * the same.
   */
  readonly fullEveryMs: number
  /** Waits for `ms`, or until the database reports a change. Never rejects. */
  readonly wait: (ms: number) => Promise<void>
  /** A monotonic clock, in ms. */
  readonly now: () => number
  /** Returns a random number in [0, 1). */
  readonly random: () => number
  readonly onEvent: (event: SyncEvent) => void
  readonly signal: AbortSignal
}

/** How often to recheck conflicting and failed entries, in ms, in case a user has fixed them. */
const RECHECK_PROBLEMS_EVERY_MS = 15_000

/** Runs sync cycles until `signal` aborts. @throws any error that retrying cannot fix. */
export async function runSync(options: RunOptions): Promise<void> {
  const { passes, intervalMs, fullEveryMs, wait, now, random, onEvent, signal } = options
  let fullAt: number | undefined
  let troublesAt = now()
  let failures = 0
  let failedAt = 0
  while (!signal.aborted) {
    const began = now()
    const isFull = fullAt === undefined || began - fullAt >= fullEveryMs
    const withTroubles = began - troublesAt >= RECHECK_PROBLEMS_EVERY_MS
    try {
      const result = isFull ? await passes.full() : await passes.changes(withTroubles)
      if (isFull) fullAt = began
      if (isFull || withTroubles) troublesAt = began
      if (failures > 0) onEvent({ kind: 'recovered', afterMs: now() - failedAt })
      failures = 0
      onEvent({ kind: 'pass', result, durationMs: now() - began })
      await wait(intervalMs)
    } catch (error) {
      if (signal.aborted) return
      const trouble = outageOf(error)
      if (trouble === undefined) throw error
      if (failures === 0) failedAt = began
      const retryInMs = backoff(failures, intervalMs, random())
      failures += 1
      // Vault may have changed during the outage, so the next sync cycle must be a full one.
      fullAt = undefined
      onEvent({ kind: 'trouble', trouble, retryInMs })
      await wait(retryInMs)
    }
  }
}
