/**
 * Helps callers recover from a lost response. After a broken connection or a 5xx, it is unknown whether a write was
 * applied, so the caller must read the current state before retrying.
 */
import { VaultError } from './errors.ts'

/** A failover usually causes one lost response, and occasionally two. Three attempts cover both cases. */
export const MAX_ATTEMPTS = 3

export function isLostAnswer(error: unknown): error is VaultError {
  return error instanceof VaultError && error.effect === 'unknown'
}

/** Runs `work` and retries it after a lost response. `work` must start by reading the current state. */
export async function againAfterLostAnswer<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work()
    } catch (error) {
      if (!isLostAnswer(error) || attempt === MAX_ATTEMPTS) throw error
    }
  }
}
