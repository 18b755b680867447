/**
 * User lockout: after too many failed logins, a user is rejected for a while, even with the correct credentials.
 *
 * Invariant: there is one failure counter per mount accessor and login name. The auth method normalizes the name first
 * (security statement S2). Concurrent logins share the counter. Once the counter reaches the threshold, logins still in
 * progress are rejected too (`core/login.ts`).
 *
 * The counters are in memory only, so sealing resets them. Above 100,000 names, those with the oldest failures are
 * evicted. An attacker could try to evict a locked-out user by sending made-up names. However, each attempt runs a slow
 * password hash, so the lockout expires before the table is full.
 */
import { LRUCache } from 'lru-cache'
import type { LoginName } from '../logical/index.ts'
import type { UserLockoutConfig } from '../logical/user-lockout.ts'

interface Failures {
  readonly of: LoginName
  readonly count: number
  /** Time of the last failure, in Unix milliseconds. */
  readonly last: number
}

const MAX_TRACKED_NAMES = 100_000

export class Lockout {
  /** Uses `maxSize` with a size of 1 per entry, because `max` would preallocate every slot at startup. */
  readonly #failures = new LRUCache<string, Failures>({ maxSize: MAX_TRACKED_NAMES, sizeCalculation: () => 1 })

  /** In all methods of this class, `now` is in Unix milliseconds. */
  isLocked(of: LoginName, config: UserLockoutConfig, now: number): boolean {
    return locks(this.#failures.get(keyOf(of)), config, now)
  }

  failed(of: LoginName, config: UserLockoutConfig, now: number): void {
    const before = this.#failures.get(keyOf(of))
    // Failures during a lockout are ignored. Otherwise continued guessing would lock a user out forever.
    if (config.disabled || locks(before, config, now)) return
    this.#failures.set(keyOf(of), { of, count: countAfter(before, config, now), last: now })
  }

  /** Resets the failure count. This is also how an administrator unlocks a user. */
  clear(of: LoginName): void {
    this.#failures.delete(keyOf(of))
  }

  /** Returns the locked-out names, sorted. `configOf` returns `undefined` for a mount that no longer exists. */
  locked(configOf: (accessor: string) => UserLockoutConfig | undefined, now: number): LoginName[] {
    const found: LoginName[] = []
    for (const failures of this.#failures.values()) {
      const config = configOf(failures.of.accessor)
      if (config !== undefined && locks(failures, config, now)) found.push(failures.of)
    }
    return found.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
  }
}

function locks(failures: Failures | undefined, config: UserLockoutConfig, now: number): boolean {
  if (failures === undefined || config.disabled) return false
  return failures.count >= config.threshold && now - failures.last < config.duration * 1000
}

function countAfter(before: Failures | undefined, config: UserLockoutConfig, now: number): number {
  const { threshold, counterReset } = config
  // This function is never called during a lockout. A count at the threshold therefore belongs to an expired lockout,
  // so start again at 1.
  if (before === undefined || before.count >= threshold || now - before.last >= counterReset * 1000) return 1
  return before.count + 1
}

function keyOf({ accessor, alias }: LoginName): string {
  return `${accessor}/${alias}`
}
