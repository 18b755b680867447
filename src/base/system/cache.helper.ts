import { deserialize, serialize } from 'node:v8'
import type { Cache } from './cache.ts'

export interface MemoryCache extends Cache {
  /** The records, without encryption. */
  readonly stored: Map<string, { readonly key: Buffer; readonly bytes: Buffer } | undefined>
  reads: number
  writes: number
}

/** A cache in memory that counts its uses. */
export function memoryCache(): MemoryCache {
  return {
    stored: new Map(),
    reads: 0,
    writes: 0,
    read(name, key) {
      this.reads += 1
      const record = this.stored.get(name)
      return record?.key.equals(key) === true ? deserialize(record.bytes) : undefined
    },
    write(name, key, value) {
      this.writes += 1
      this.stored.set(name, { key: Buffer.from(key), bytes: serialize(value) })
    },
  }
}
