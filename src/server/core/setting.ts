/**
 * A server setting: a small document that is read during requests and rarely changed (`sys/config/…`).
 *
 * Invariant: a change takes effect only after it is stored. Changes are serialized.
 */
import type { Storage } from '../storage/index.ts'
import { KeyedMutex } from '../../base/concurrency/index.ts'

export interface Setting<T> {
  get(): T
  /** Updates the value. The callback can throw to cancel the update. */
  change(change: (now: T) => T): Promise<void>
}

/** Opens the setting stored at `key` as `{"version":1,"value":…}`. Uses `initial` until a value is stored. */
export function openSetting<T>(storage: Storage, key: string, initial: T): Setting<T> {
  const turns = new KeyedMutex()
  const bytes = storage.get(key)
  let value =
    bytes === undefined ? initial : (JSON.parse(Buffer.from(bytes).toString('utf8')) as { readonly value: T }).value
  return {
    get: () => value,
    change: (change) =>
      turns.run(key, async () => {
        const next = change(value)
        const stored = Buffer.from(JSON.stringify({ version: 1, value: next }))
        await storage.commit([{ kind: 'put', key, value: stored }])
        value = next
      }),
  }
}
