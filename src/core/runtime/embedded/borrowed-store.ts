/**
 * Lets a long-running process use the store of a stopped embedded server, by starting a temporary server only while it
 * is needed.
 *
 * Invariant: other commands behave as if no server were running. The temporary server is not registered as running, so
 * `down` does not signal this process and Airflow never gets the server's address. The server stops as soon as it is
 * idle and another command is waiting for the store.
 */
import { describeFailure } from '../../../base/findings/failure.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { StoreError } from '../../../server/storage/errors.ts'
import type { Unlisted } from './embedded.ts'
import { type Observer, silent, warn } from '../observer.ts'
import type { OpenHub } from '../open-hub.ts'
import { findRunning } from './running.ts'
import { requireStoreConsent } from '../store-location.ts'
import { inTurn, isTurnWanted } from './turn.ts'

/**
 * How long an idle server keeps running. Long enough that loading one screen of the web UI starts the server only once.
 */
const IDLE_MS = 3000
const POLL_MS = 25
/** While another command has the store locked, how often to check whether that command has started a server. */
const RECHECK_MS = 250
/** How long to wait for a server that is shutting down to release the store. */
const STORE_RELEASE_TIMEOUT_MS = 15_000

interface Loan {
  /** Resolves to undefined if another process has started the server in the meantime. */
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

  /**
   * Runs `work` with a temporary server. If another process has started the regular server, `work` receives undefined
   * instead.
   * @throws {CommandError | StoreError | KeyFileError}
   */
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
    const { promise: started, resolve: announce } = Promise.withResolvers<Unlisted>()
    const served = this.#whileStopped(async (server) => {
      announce(server)
      // Check and set `isEnding` in one synchronous step, so that no caller can start using the server in between.
      await waitUntil({ waitMs: Infinity, intervalMs: POLL_MS }, () => (loan.isEnding = this.#shouldEnd(loan)))
    }).finally(() => (this.#loan = undefined))
    const server = Promise.race([started, served.then(() => undefined)])
    // A startup failure reaches callers through the `server` promise. Nobody awaits the shutdown, so report a shutdown
    // failure as a warning.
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

  /**
   * Starts a temporary server that other commands cannot see, and passes it to `serve`. Does nothing if a server is
   * already running.
   */
  async #whileStopped(serve: (server: Unlisted) => Promise<void>): Promise<void> {
    const hub = this.#hub
    requireStoreConsent(hub)
    const { startUnlisted } = await import('./embedded.ts')
    await waitUntil({ waitMs: RECHECK_MS, intervalMs: POLL_MS }, () => !isTurnWanted(hub))
    const deadline = Date.now() + STORE_RELEASE_TIMEOUT_MS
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
