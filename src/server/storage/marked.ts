/**
 * Entries with rollback detection (security statement S46). Each value is stored with a revision number. The same
 * commit writes a second copy of that number, called the mark, under a separate key. If someone with disk access rolls
 * back or deletes one of the two keys, the next read detects the mismatch.
 *
 *     <values><path>   +--------+---------------------+-----------+
 *                      | 1      | revision, 8 bytes   | the value |     big-endian
 *                      +--------+---------------------+-----------+
 *     <marks><path>    +--------+---------------------+
 *                      | 1      | revision, 8 bytes   |
 *                      +--------+---------------------+
 *
 * The first byte is the format version. Restoring or deleting both the value and the mark is not detected.
 */
import type { Storage, Write } from './storage.ts'
import { listInSlices } from './in-slices.ts'

/**
 * Thrown when the two stored copies of an entry's revision number do not match, or when the entry has an unsupported
 * format.
 */
export class MarkedEntryError extends Error {
  readonly code = 'marked-entry'
}

export interface MarkedOptions {
  readonly storage: Storage
  /**
   * `values` is the key prefix for the values. `marks` is the key prefix for a second copy of each value's revision
   * number. Both prefixes end in `/`, and they must not overlap.
   */
  readonly values: string
  readonly marks: string
  /** Unix milliseconds. */
  readonly now: () => number
}

const FORMAT = 1
const HEADER_BYTES = 9

export class MarkedEntries {
  readonly #options: MarkedOptions
  /** The revision of the last write. Revisions are unique within a process. */
  #revision = 0

  constructor(options: MarkedOptions) {
    this.#options = options
  }

  /**
   * Returns true if any part of the entry exists: its value or the second copy of its revision number. The entry is not
   * validated, so that a damaged entry can still be replaced or deleted.
   */
  has(path: string): boolean {
    const { storage, values, marks } = this.#options
    return storage.get(values + path) !== undefined || storage.get(marks + path) !== undefined
  }

  /** @throws {MarkedEntryError} */
  get(path: string): Buffer | undefined {
    // The value and the second copy of its revision number are read separately. A commit between the two reads would
    // cause a mismatch, so retry once.
    const pair = this.#pair(path)
    const { value, mark } = matches(pair) ? pair : this.#pair(path)
    if (value === undefined && mark === undefined) return undefined
    if (value === undefined || mark === undefined || revisionOf(value) !== revisionOf(mark)) {
      throw new MarkedEntryError(
        'a stored entry does not match the revision number recorded for it, so data was lost or rolled back: restore the store from a backup, or overwrite or delete the entry',
      )
    }
    return value.subarray(HEADER_BYTES)
  }

  /**
   * Returns the sorted names directly under a folder, without blocking other requests. `folder` is empty or ends in
   * `/`.
   */
  list(folder: string): Promise<string[]> {
    return listInSlices(this.#options.storage, this.#options.values + folder)
  }

  /** Returns true if there are no entries. Reads at most one name. */
  isEmpty(): boolean {
    const [first] = this.#options.storage.pieces(this.#options.values, 1)
    return first === undefined
  }

  /** Writes an entry and resolves once it is durable. */
  put(path: string, value: Uint8Array): Promise<void> {
    const { storage, values, marks, now } = this.#options
    this.#revision = Math.max(this.#revision + 1, now(), this.#newest(path) + 1)
    const header = Buffer.alloc(HEADER_BYTES)
    header.writeUInt8(FORMAT, 0)
    header.writeBigUInt64BE(BigInt(this.#revision), 1)
    return storage.commit([
      { kind: 'put', key: values + path, value: Buffer.concat([header, value]) },
      { kind: 'put', key: marks + path, value: header },
    ])
  }

  /** Returns the writes that delete an entry, for the caller to commit. */
  removal(path: string): Write[] {
    const { values, marks } = this.#options
    return [
      { kind: 'delete', key: values + path },
      { kind: 'delete', key: marks + path },
    ]
  }

  #pair(path: string): Pair {
    const { storage, values, marks } = this.#options
    return { value: bytesOf(storage.get(values + path)), mark: bytesOf(storage.get(marks + path)) }
  }

  /**
   * Returns the entry's highest stored revision. A new revision must be higher than that, even if the clock has gone
   * backwards.
   */
  #newest(path: string): number {
    const { value, mark } = this.#pair(path)
    return Math.max(value === undefined ? 0 : revisionOf(value), mark === undefined ? 0 : revisionOf(mark))
  }
}

interface Pair {
  readonly value: Buffer | undefined
  readonly mark: Buffer | undefined
}

function matches({ value, mark }: Pair): boolean {
  if (value === undefined || mark === undefined) return value === mark
  return revisionOf(value) === revisionOf(mark)
}

function bytesOf(bytes: Uint8Array | undefined): Buffer | undefined {
  return bytes === undefined ? undefined : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function revisionOf(bytes: Buffer): number {
  if (bytes.length < HEADER_BYTES || bytes.readUInt8(0) !== FORMAT) {
    throw new MarkedEntryError(
      `a stored entry is not in format ${FORMAT} because a newer version of the server wrote it: upgrade the server`,
    )
  }
  return Number(bytes.readBigUInt64BE(1))
}
