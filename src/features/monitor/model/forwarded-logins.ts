/**
 * Tells a refused login from one that a standby of OpenBao forwarded. The standby cannot write a token, so it logs
 * "invalid request" and passes the login on. The active node then logs its success, with the client's address and port.
 * Pure.
 */
import type { AuditRecord } from '../../../core/audit-log/index.ts'

/** Allows for the nodes' clocks to differ. */
const SLOT_MS = 30_000
/** How long the active node's log may take to arrive. */
const GRACE_MS = 120_000

export class ForwardedLogins {
  readonly #successes = new Map<string, number>()
  /** By request, so that a pass which is made again adds nothing. */
  readonly #held = new Map<string, AuditRecord>()

  /** Returns true for a failure that `refused` decides about later. */
  holds(record: AuditRecord): boolean {
    if (record.isLogin) this.#successes.set(keyOf(record, 0), record.time)
    if (record.mayBeForwarded !== true) return false
    this.#held.set(`${record.time} ${keyOf(record, 0)}`, record)
    return true
  }

  /** Returns, once, each held failure for which no success has appeared. */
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
