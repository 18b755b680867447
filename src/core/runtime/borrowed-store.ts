/**
 * Serves the store of a stopped embedded server to a long-running process, and only while that process uses it.
 *
 * Invariant: other commands work as if nothing ran. The server is unlisted, so `down` does not signal this process and no
 * Airflow gets its address. It stops as soon as it is idle and another command waits for its turn.
 */
import { describeFailure } from '../../base/findings/failure.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { StoreError } from '../../server/storage/errors.ts'
import type { Unlisted } from './embedded.ts'
import { type Observer, silent, warn } from './observer.ts'
import type { OpenHub } from './open-hub.ts'
import { findRunning } from './running.ts'
import { requireStoreConsent } from './store-location.ts'
import { inTurn, isTurnWanted } from './turn.ts'

/** Long enough for the requests of one screen to share a start. */
const IDLE_MS = 3000
const POLL_MS = 25
/** While it waits for the turn, it checks this often whether the other command has started a server. */
const RECHECK_MS = 250
/** How long a server that is shutting down may keep the store. */
const PATIENCE_MS = 15_000

interface Loan {
  /** Undefined if another process has started the server meanwhile. */
  readonly server: Promise<Unlisted | undefined>
  readonly ended: Promise<void>
  users: number
  usedAt: number
  isEnding: boolean
}

export class BorrowedStore {
  readonly #hub: OpenHub
  readonly #observer: Observer
  readonly #closing = new AbortController()
  #loan: Loan | undefined

  constructor(hub: OpenHub, observer: Observer) {
    this.#hub = hub
    this.#observer = observer
  }

  /** `work` gets undefined if another process has started the server. @throws {CommandError | StoreError | KeyFileError} */
  async use<T>(work: (server: Unlisted | undefined) => Promise<T>): Promise<T> {
    while (this.#loan?.isEnding === true) await this.#loan.ended
    this.#closing.signal.throwIfAborted()
    const loan = (this.#loan ??= this.#borrow())
    loan.users += 1
    try {
      return await work(await loan.server)
    } finally {
      loan.users -= 1
      loan.usedAt = Date.now()
    }
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await this.#loan?.ended
  }

  #borrow(): Loan {
    let announce: (server: Unlisted) => void
    const started = new Promise<Unlisted>((resolve) => (announce = resolve))
    const served = this.#whileStopped(async (server) => {
      announce(server)
      // Decided and marked in one step, so that no user joins in between.
      await waitUntil({ waitMs: Infinity, intervalMs: POLL_MS }, () => (loan.isEnding = this.#shouldEnd(loan)))
    }).finally(() => (this.#loan = undefined))
    const server = Promise.race([started, served.then(() => undefined)])
    // A failure to start reaches the users through `server`. A failure to stop has no user left.
    const ended = served.catch((error: unknown) => {
      if (loan.isEnding)
        warn(this.#observer, `the store was not closed cleanly: ${describeFailure(error).problems[0]?.message}`)
    })
    const loan: Loan = { server, ended, users: 0, usedAt: 0, isEnding: false }
    return loan
  }

  #shouldEnd({ users, usedAt }: Loan): boolean {
    return this.#closing.signal.aborted || (users === 0 && (Date.now() - usedAt > IDLE_MS || isTurnWanted(this.#hub)))
  }

  /** Does not call `serve` if a server runs. */
  async #whileStopped(serve: (server: Unlisted) => Promise<void>): Promise<void> {
    const hub = this.#hub
    requireStoreConsent(hub)
    const { startUnlisted } = await import('./embedded.ts')
    await waitUntil({ waitMs: RECHECK_MS, intervalMs: POLL_MS }, () => !isTurnWanted(hub))
    const deadline = Date.now() + PATIENCE_MS
    while ((await findRunning(hub.run)) === undefined) {
      const signal = AbortSignal.any([this.#closing.signal, AbortSignal.timeout(RECHECK_MS)])
      try {
        return await inTurn(hub, { observer: silent, signal }, async () => {
          const server = await startUnlisted(hub, this.#observer)
          try {
            await serve(server)
          } finally {
            await server.close()
          }
        })
      } catch (error) {
        const isLocked = error instanceof StoreError && error.code === 'store-locked'
        if (!(isLocked || error === signal.reason) || this.#closing.signal.aborted) throw error
        if (Date.now() > deadline) throw isLocked ? error : new StoreError('store-locked', BUSY)
        await new Promise((resolve) => setTimeout(resolve, POLL_MS))
      }
    }
  }
}

const BUSY = 'another plenum command is using the store'
