/**
 * Provides access to a mount's version 1 secrets while the mount is upgraded to version 2. The upgrade reads each
 * secret, then removes it in the same commit that stores its version 2 replacement. Use this module only after the
 * mount has stopped serving version 1.
 */
import {
  MarkedEntries,
  MarkedEntryError,
  type Storage,
  inSlices,
  keysInSlices,
  type Write,
} from '../../storage/index.ts'

export class UnversionedSecrets {
  readonly #entries: MarkedEntries

  /** `storage` is the mount's own storage view. */
  constructor(storage: Storage) {
    // Pass a dummy clock. Only writing a secret needs the time, and this class never writes one.
    this.#entries = secretEntries(storage, () => 0)
  }

  isEmpty(): boolean {
    return this.#entries.isEmpty()
  }

  /**
   * Iterates over all secret paths. Lists each folder only when it is reached, and lets other requests run between
   * folders.
   */
  paths(): AsyncIterable<string> {
    return inSlices(keysInSlices((folder) => this.#entries.list(folder)))
  }

  /** Returns a secret as a JSON string. @throws {MarkedEntryError} */
  document(path: string): string | undefined {
    return this.#entries.get(path)?.toString('utf8')
  }

  removal(path: string): Write[] {
    return this.#entries.removal(path)
  }

  /** Counts all secrets and how many of them are unreadable. */
  async count(): Promise<{ readonly all: number; readonly damaged: number }> {
    let all = 0
    let damaged = 0
    for await (const path of this.paths()) {
      all += 1
      try {
        this.document(path)
      } catch (error) {
        if (!(error instanceof MarkedEntryError)) throw error
        damaged += 1
      }
    }
    return { all, damaged }
  }
}

/**
 * Opens the version 1 secrets of a mount. They are stored in the mount's view of the barrier, with encrypted values and
 * names:
 *
 *     v1/secret/<path>   the secret as UTF-8 JSON
 *     v1/mark/<path>     a revision marker that detects rollbacks (`storage/marked.ts`)
 *
 * The `v1/` prefix separates these secrets from the version 2 data in the same view after an upgrade. Version 2 storage
 * keys are never longer than the version 1 keys, so every valid path can be upgraded.
 */
export function secretEntries(storage: Storage, now: () => number): MarkedEntries {
  return new MarkedEntries({ storage, values: 'v1/secret/', marks: 'v1/mark/', now })
}
