/** A lease that this process holds: renews it, notices when it was taken over, and releases it. */
import { CommandError, describeFailure } from '../../base/findings/failure.ts'
import { isLostRace } from '../records/vault-record.ts'
import { warn } from '../runtime/observer.ts'
import { type Holder, type Lease, type LeaseSession, readLease, writeLease } from './stored.ts'

/** Another command takes a lease over after it has seen no renewal for this long. */
export const EXPIRY_MS = 15_000
const RENEW_MS = 3000
const TRUSTED_MS = 10_000
const RELEASE_MS = 3000

export class HeldLease {
  readonly #session: LeaseSession
  readonly #isUndisturbed: () => Promise<boolean>
  readonly #timer: NodeJS.Timeout
  readonly #stop = new AbortController()
  #lease: Lease
  #holder: Holder
  #isLost = false
  #renewal: Promise<void> | undefined

  /** `isUndisturbed` tells whether the overlapping leases are still as they were when this one was taken. */
  constructor(session: LeaseSession, lease: Lease, holder: Holder, isUndisturbed: () => Promise<boolean>) {
    // Ctrl-C lets the writes in progress finish, so it must not end the lease.
    this.#session = { ...session, signal: this.#stop.signal }
    this.#lease = lease
    this.#holder = holder
    this.#isUndisturbed = isUndisturbed
    // `beforeWrite` repeats a failed renewal and reports its error.
    this.#timer = setInterval(() => void Promise.allSettled([this.#renew()]), RENEW_MS).unref()
  }

  /** Stops a holder that was suspended or cut off from writing over the work of the next one. */
  async beforeWrite(apiPath: string): Promise<void> {
    if (apiPath.endsWith(`/data/${this.#lease.path}`)) return
    // Twice, because the first renewal may have started before the stall.
    for (let attempt = 0; attempt < 2 && this.#isStale(); attempt += 1) await this.#renew()
    if (this.#isLost) throw new CommandError('lease-lost', 'another command took over while this one was stalled')
  }

  async release(): Promise<void> {
    clearInterval(this.#timer)
    const timeout = setTimeout(() => this.#stop.abort(), RELEASE_MS)
    try {
      await Promise.allSettled([this.#renewal])
      await this.#write(null)
    } catch (error) {
      // Only a warning, so that it does not hide the outcome of the work.
      const why = this.#stop.signal.aborted ? 'no response' : describeFailure(error).problems[0]?.message
      warn(
        this.#session.observer,
        `could not release the lease: ${why}`,
        `the next command may wait ${EXPIRY_MS / 1000} s`,
      )
    } finally {
      clearTimeout(timeout)
    }
  }

  #isStale(): boolean {
    return Math.abs(Date.now() - this.#holder.renewedAt) > TRUSTED_MS
  }

  #renew(): Promise<void> {
    const renew = async (): Promise<void> => {
      if (this.#isLost) return
      const holder = { ...this.#holder, renewedAt: Date.now() }
      this.#isLost = !(await this.#write(holder)) || (this.#isStale() && !(await this.#isUndisturbed()))
      this.#holder = holder
    }
    return (this.#renewal ??= renew().finally(() => (this.#renewal = undefined)))
  }

  /** Returns false if the lease has another holder. */
  async #write(holder: Holder | null): Promise<boolean> {
    try {
      this.#lease = await writeLease(this.#session, this.#lease, holder)
      return true
    } catch (error) {
      if (!isLostRace(error)) throw error
      // The newer version may be a renewal whose response was lost.
      const now = await readLease(this.#session, this.#lease.path)
      if (now.holder?.id !== this.#holder.id) return false
      if (now.version === this.#lease.version) throw error
      this.#lease = now
      return this.#write(holder)
    }
  }
}
