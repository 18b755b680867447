/**
 * Finds in audit records who still has the old value. Pure.
 *
 * A reader is a role at an address: each task logs in anew, and a batch token has no accessor.
 */
import type { AuditRecord } from '../../../core/audit-log/index.ts'
import type { Written } from './record.ts'

export class Readers {
  readonly #written: ReadonlyMap<string, Written>
  readonly #policies: readonly string[]
  readonly #hasNew = new Map<string, boolean>()
  #sawWrite = false

  /** Only callers with one of `policies` count: a person who looked at the value will not come again. */
  constructor(mount: string, written: readonly Written[], policies: readonly string[]) {
    this.#written = new Map(written.map((one) => [`${mount}/data/${one.path}`, one]))
    this.#policies = policies
  }

  /** The order of the records does not matter. */
  see({ path, operation, outcome, who, version, time, isProbe }: AuditRecord): void {
    const written = this.#written.get(path)
    if (written === undefined || outcome !== 'ok' || isProbe) return
    const isNew = version === undefined ? time >= written.at : version >= written.version
    if (operation !== 'read') this.#sawWrite ||= isNew
    else if (who.policies.some((one) => this.#policies.includes(one))) {
      const reader = `${who.name} at ${who.address}`
      this.#hasNew.set(reader, isNew || this.#hasNew.get(reader) === true)
    }
  }

  /** Undefined if the records lack the rotation's own write, so that they are stale or those of another Vault. */
  behind(): string[] | undefined {
    return this.#sawWrite ? [...this.#hasNew].flatMap(([reader, hasNew]) => (hasNew ? [] : reader)) : undefined
  }
}
