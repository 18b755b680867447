/**
 * Tells rejected logins apart from forwarded logins in the audit log. Pure.
 *
 * An OpenBao standby node cannot create a token, so it logs "invalid request" and forwards the login to the active
 * node. The active node then logs a success with the client's address and port.
 */
import type { AuditRecord } from '../../../core/audit-log/index.ts'

/** Audit records from different nodes are matched in time slots of this length, to allow for clock skew. */
const SLOT_MS = 30_000
/** How long to wait for a forwarded login to appear in the active node's audit log. */
const GRACE_MS = 120_000

export class ForwardedLogins {
  readonly #successes = new Map<string, number>()
  /**
   * Logins that were logged as failed, but may only have been forwarded to the active node. They are keyed by request,
   * so that reading the same log lines again adds no duplicates.
   */
  readonly #held = new Map<string, AuditRecord>()

  /**
   * Tracks an audit record. Returns true if the record is ambiguous: either Vault rejected a login, or a standby node
   * forwarded it. If the login turns out to be rejected, `refused()` returns the record later.
   */
  holds(record: AuditRecord): boolean {
    if (record.isLogin) this.#successes.set(keyOf(record, 0), record.time)
    if (record.mayBeForwarded !== true) return false
    this.#held.set(`${record.time} ${keyOf(record, 0)}`, record)
    return true
  }

  /**
   * Returns the tracked logins that Vault really rejected. A failed login counts as rejected if no matching success was
   * logged within the grace period. Each login is returned only once.
   */
  refused(now: number): AuditRecord[] {
    const refused: AuditRecord[] = []
    for (const [key, record] of this.#held) {
      const isForwarded = [-1, 0, 1].some((shift) => this.#successes.has(keyOf(record, shift)))
      if (!isForwarded && record.time > now - GRACE_MS) continue
      this.#held.delete(key)
      if (!isForwarded) refused.push(record)
    }
    for (const [key, time] of this.#successes) if (time < now - 2 * GRACE_MS) this.#successes.delete(key)
    return refused
  }
}

function keyOf({ time, path, who, clientPort }: AuditRecord, shift: number): string {
  return `${Math.floor(time / SLOT_MS) + shift} ${who.address} ${clientPort} ${path}`
}
