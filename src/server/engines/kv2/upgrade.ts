/**
 * Upgrades a mount from KV version 1 to version 2. Each unversioned secret becomes the first version of a key.
 *
 * Invariant: each secret moves in one commit, so it is always in exactly one of the two formats, even after a crash.
 * After a restart, the first request resumes the upgrade. The mount serves no requests until the upgrade finishes,
 * because secrets that have not moved yet would appear to be missing.
 */
import { type LogicalError, upgrading } from '../../logical/index.ts'
import type { Write } from '../../storage/index.ts'
import type { Engine } from './operations.ts'
import { addVersion } from './versions.ts'

/** The mount's KV version 1 secrets. No new ones are added during the upgrade. */
export interface Unversioned {
  isEmpty(): boolean
  paths(): AsyncIterable<string>
  /** Returns the secret as a JSON string, or `undefined` if it has been removed. */
  document(path: string): string | undefined
  removal(path: string): Write[]
}

/** Number of secrets to move concurrently, so that their commits share one disk sync. */
const BATCH = 256

export class Upgrade {
  readonly #engine: Engine
  readonly #from: Unversioned
  #state: 'unknown' | 'pending' | 'done' = 'unknown'
  #running: Promise<void> | undefined
  #failure: Error | undefined

  constructor(engine: Engine, from: Unversioned) {
    this.#engine = engine
    this.#from = from
  }

  get isDone(): boolean {
    if (this.#state === 'unknown') this.#state = this.#from.isEmpty() ? 'done' : 'pending'
    return this.#state === 'done'
  }

  /** Starts the upgrade unless it is already running, and resolves when all secrets have been moved. */
  run(): Promise<void> {
    this.#running ??= this.#moveAll().finally(() => {
      this.#running = undefined
    })
    return this.#running
  }

  /**
   * Returns the error with which to reject a request during the upgrade. Also starts the upgrade if it is not running.
   * @throws the error from the previous upgrade attempt, if that attempt failed
   */
  refusal(): LogicalError {
    const failure = this.#failure
    this.#failure = undefined
    if (failure !== undefined) throw failure
    // If the upgrade fails, save the error so that the next request can report it. The request after that one restarts
    // the upgrade.
    this.run().catch((error: unknown) => {
      this.#failure = error instanceof Error ? error : new Error('the upgrade failed', { cause: error })
    })
    return upgrading()
  }

  async #moveAll(): Promise<void> {
    let batch: Promise<void>[] = []
    for await (const path of this.#from.paths()) {
      batch.push(this.#move(path))
      if (batch.length < BATCH) continue
      await Promise.all(batch)
      batch = []
    }
    await Promise.all(batch)
    this.#state = 'done'
  }

  #move(path: string): Promise<void> {
    const { keys, config, now } = this.#engine
    return this.#engine.exclusively(path, async () => {
      const document = this.#from.document(path)
      if (document === undefined) return
      const transition = addVersion(keys.find(path)?.meta, config.current, now())
      await keys.change(path, transition, document, this.#from.removal(path))
    })
  }
}
