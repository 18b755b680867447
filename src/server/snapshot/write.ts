/**
 * Writes a snapshot: a point-in-time copy of the encrypted store. It is a compressed archive in the layout that Vault
 * and OpenBao clients expect from `sys/storage/raft/snapshot`. Those clients report an archive as incomplete if it
 * lacks SHA256SUMS.sealed.
 *
 *     meta.json           describes the archive, see manifest.ts
 *     state.bin           every entry exactly as stored (encrypted), see records.ts
 *     SHA256SUMS          checksums of the two files above
 *     SHA256SUMS.sealed   the same checksums, encrypted and authenticated with the store's root key
 *
 * Invariant: everything that is encrypted in the store stays encrypted, and the archive contains no key that can
 * decrypt it. The snapshot reads from a frozen view, so writes to the store continue. The view is opened when the first
 * byte is requested. It is released after the last byte, or when the reader stops.
 */
import { createHash } from 'node:crypto'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import type { FrozenStore } from '../storage/index.ts'
import { SnapshotError } from './errors.ts'
import { encodeManifest, META, SEALED_SUMS, STATE, SUMS, sumsText } from './manifest.ts'
import { encodeRecords, recordBytes } from './records.ts'
import { archiveEnd, fileHeader, MAX_FILE_SIZE, paddingOf } from './tar.ts'

export interface SnapshotSource {
  /** Returns a frozen view of the store. Called when the first byte is requested. */
  readonly freeze: () => FrozenStore
  /** Encrypts the checksums, which authenticates the archive. */
  readonly seal: (sums: Uint8Array) => Uint8Array
  readonly storeId: string
  /** Unix milliseconds. */
  readonly now: () => number
}

/** Generates the snapshot's chunks on demand. @throws {SnapshotError} */
export async function* writeSnapshot(source: SnapshotSource): AsyncGenerator<Uint8Array> {
  // Use the fastest compression level, because only the storage keys can be compressed. The values are encrypted, so
  // they do not shrink.
  const zip = createGzip({ level: 1 })
  const done = pipeline(archiveOf(source), zip)
  // Errors reach the consumer through `zip`, so this rejection can be ignored.
  done.catch(() => undefined)
  try {
    yield* zip as AsyncIterable<Buffer>
    await done
  } finally {
    zip.destroy()
    await Promise.allSettled([done])
  }
}

async function* archiveOf({ freeze, seal, storeId, now }: SnapshotSource): AsyncGenerator<Buffer> {
  const frozen = freeze()
  try {
    const created = now()
    const { entries, bytes } = await measure(frozen)
    if (bytes > MAX_FILE_SIZE) {
      throw new SnapshotError(
        'snapshot-too-large',
        'the store exceeds the snapshot size limit of 8 GiB: stop the server and copy its folder instead',
      )
    }
    const meta = encodeManifest(storeId, entries, created)
    yield wholeFile(META, meta, created)
    yield fileHeader({ name: STATE, size: bytes }, created)
    const hash = createHash('sha256')
    for (const batch of frozen.batches()) {
      const records = encodeRecords(batch)
      hash.update(records)
      yield records
    }
    yield Buffer.alloc(paddingOf(bytes))
    const sums = Buffer.from(
      sumsText({ [META]: createHash('sha256').update(meta).digest('hex'), [STATE]: hash.digest('hex') }),
    )
    yield wholeFile(SUMS, sums, created)
    yield wholeFile(SEALED_SUMS, seal(sums), created)
    yield archiveEnd()
  } finally {
    frozen.close()
  }
}

function wholeFile(name: string, content: Uint8Array, time: number): Buffer {
  const { length: size } = content
  return Buffer.concat([fileHeader({ name, size }, time), content, Buffer.alloc(paddingOf(size))])
}

/**
 * Counts the entries and their total size, because the tar header states the size and comes before the content. Yields
 * to the event loop between batches.
 */
async function measure(frozen: FrozenStore): Promise<{ readonly entries: number; readonly bytes: number }> {
  let entries = 0
  let bytes = 0
  for (const batch of frozen.batches()) {
    entries += batch.length
    for (const entry of batch) bytes += recordBytes(entry)
    await new Promise((resolve) => {
      setImmediate(resolve)
    })
  }
  return { entries, bytes }
}
