/**
 * Helps callers to go on after a lost answer: when a connection broke, or the answer was a 5xx, nobody knows whether a
 * write was done. It must not simply be repeated: the caller first reads what is there.
 */
import { VaultError } from './errors.ts'

/** When a cluster changes its active node, one answer is lost, and with bad luck a second one. */
export const MAX_ATTEMPTS = 3

export function isLostAnswer(error: unknown): error is VaultError {
  return error instanceof VaultError && error.effect === 'unknown'
}

/** Runs `work`, and runs it again after a lost answer. So `work` has to begin by reading what is there. */
export async function againAfterLostAnswer<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work()
    } catch (error) {
      if (!isLostAnswer(error) || attempt === MAX_ATTEMPTS) throw error
    }
  }
}
