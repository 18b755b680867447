/**
 * Uses audit records to find the clients that still have the old value. Pure.
 *
 * A client is identified by its role and IP address. Tokens cannot identify a client, because each task gets a new
 * token and batch tokens have no accessor.
 */
import type { AuditRecord } from '../../../core/audit-log/index.ts'
import type { Written } from '../../../core/rotation/record.ts'

export class Readers {
  readonly #written: ReadonlyMap<string, Written>
  readonly #policies: readonly string[]
  readonly #hasNew = new Map<string, boolean>()
  #sawWrite = false

  /**
   * Tracks only the callers that have one of `policies`. This excludes people: someone who viewed the old value may
   * never read the new one, and the rotation would wait forever.
   */
  constructor(mount: string, written: readonly Written[], policies: readonly string[]) {
    this.#written = new Map(written.map((one) => [`${mount}/data/${one.path}`, one]))
    this.#policies = policies
  }

  /** Processes one audit record. Records can arrive in any order. */
  see({ path, operation, outcome, who, version, time, isProbe, isCheck }: AuditRecord): void {
    const written = this.#written.get(path)
    if (written === undefined || outcome !== 'ok' || isProbe || isCheck) return
    const isNew = version === undefined ? time >= written.at : version >= written.version
    if (operation !== 'read') this.#sawWrite ||= isNew
    else if (who.policies.some((one) => this.#policies.includes(one))) {
      const reader = `${who.name} at ${who.address}`
      this.#hasNew.set(reader, isNew || this.#hasNew.get(reader) === true)
    }
  }

  /**
   * Returns the clients that have not read the new value. Returns undefined if the audit log does not show the new
   * value being written. Such a log is outdated or comes from another Vault.
   */
  behind(): string[] | undefined {
    return this.#sawWrite ? [...this.#hasNew].flatMap(([reader, hasNew]) => (hasNew ? [] : reader)) : undefined
  }
}
