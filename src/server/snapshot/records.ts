/**
 * The format of `state.bin`: a store's keys and values exactly as stored, sorted bytewise by key.
 *
 *     entry   | key length, 4 bytes | value length, 4 bytes | key, UTF-8 | value |     big-endian
 *
 * Pure. The reader does not trust the lengths, and rejects any that exceed the store's limits.
 */
import { checkKey, compareKeys, MAX_KEY_LENGTH, type StoredEntry } from '../storage/index.ts'
import { damaged } from './errors.ts'

const HEAD_BYTES = 8
/** The maximum value size: more than any request can write, but small enough to fit in memory. */
const MAX_VALUE_SIZE = 256 * 1024 * 1024

export function recordBytes({ key, value }: StoredEntry): number {
  return HEAD_BYTES + Buffer.byteLength(key) + value.length
}

export function encodeRecords(entries: readonly StoredEntry[]): Buffer {
  const pieces: Uint8Array[] = []
  for (const { key, value } of entries) {
    const head = Buffer.allocUnsafe(HEAD_BYTES)
    const name = Buffer.from(key)
    head.writeUInt32BE(name.length, 0)
    head.writeUInt32BE(value.length, 4)
    pieces.push(head, name, value)
  }
  return Buffer.concat(pieces)
}

/** Decodes entries incrementally from chunks of bytes. */
export class RecordReader {
  #rest: Buffer[] = []
  #bytes = 0
  /**
   * The number of bytes needed before parsing can continue: first the size of a header, then the size of the whole
   * entry.
   */
  #wanted = HEAD_BYTES
  #last: string | undefined
  #count = 0

  get count(): number {
    return this.#count
  }

  /** True if the bytes read so far end at an entry boundary. */
  get isComplete(): boolean {
    return this.#bytes === 0
  }

  /** Consumes a chunk and returns the entries that are now complete. @throws {SnapshotError} */
  read(chunk: Buffer): StoredEntry[] {
    this.#rest.push(chunk)
    this.#bytes += chunk.length
    const entries: StoredEntry[] = []
    if (this.#bytes < this.#wanted) return entries
    let bytes = this.#rest.length === 1 ? chunk : Buffer.concat(this.#rest)
    for (;;) {
      const size = sizeOf(bytes)
      this.#wanted = size ?? HEAD_BYTES
      if (size === undefined || bytes.length < size) break
      entries.push(this.#entry(bytes.subarray(0, size)))
      bytes = bytes.subarray(size)
    }
    this.#rest = bytes.length === 0 ? [] : [bytes]
    this.#bytes = bytes.length
    return entries
  }

  #entry(bytes: Buffer): StoredEntry {
    const nameEnd = HEAD_BYTES + bytes.readUInt32BE(0)
    const key = bytes.toString('utf8', HEAD_BYTES, nameEnd)
    try {
      checkKey(key)
    } catch (cause) {
      throw damaged('state.bin contains an invalid storage key', cause)
    }
    if (this.#last !== undefined && compareKeys(this.#last, key) >= 0)
      throw damaged('the entries in state.bin are not sorted')
    this.#last = key
    this.#count += 1
    return { key, value: bytes.subarray(nameEnd) }
  }
}

/** Returns the size of the first entry in `bytes`, or `undefined` if its header is incomplete. */
function sizeOf(bytes: Buffer): number | undefined {
  if (bytes.length < HEAD_BYTES) return undefined
  const name = bytes.readUInt32BE(0)
  const value = bytes.readUInt32BE(4)
  if (name > MAX_KEY_LENGTH || value > MAX_VALUE_SIZE) throw damaged('state.bin contains an entry that is too large')
  return HEAD_BYTES + name + value
}
