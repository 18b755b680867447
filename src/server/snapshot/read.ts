/**
 * Reads and validates a snapshot archive. Store entries are passed to the caller as they are read, but must not be
 * trusted until the whole read has succeeded.
 *
 * Invariant: reading succeeds only if the archive has exactly the expected files and all checksums match, including
 * gzip's. The caller must still authenticate the archive, because that requires a key.
 */
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import type { StoredEntry } from '../storage/index.ts'
import { ByteSource } from './byte-source.ts'
import { damaged, SnapshotError } from './errors.ts'
import { decodeManifest, type Manifest, META, SEALED_SUMS, STATE, SUMS, sumsText } from './manifest.ts'
import { RecordReader } from './records.ts'
import { BLOCK, MAX_FILE_SIZE, paddingOf, parseHeader } from './tar.ts'

export interface Archive {
  readonly manifest: Manifest
  readonly sums: Buffer
  /** An encrypted copy of `sums`. It was encrypted with the root key of the store that wrote the snapshot. */
  readonly sealedSums: Buffer
}

/**
 * The maximum size of each metadata file in the archive, such as `meta.json`. The zero padding at the end of the
 * archive has the same limit.
 */
const MAX_SMALL_FILE_SIZE = 64 * 1024
/** How many bytes of entries are passed to `add` at a time. The store syncs to disk once per batch. */
const READ_BATCH_BYTES = 4 * 1024 * 1024

/**
 * Reads a snapshot and passes all entries to `add`, in order. Errors from `chunks` and `add` propagate unchanged.
 * @throws {SnapshotError} if the archive is invalid
 */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  add: (entries: readonly StoredEntry[]) => Promise<void>,
): Promise<Archive> {
  const source = new ByteSource(unzipped(chunks))
  try {
    return await readFiles(source, add)
  } finally {
    await source.close()
  }
}

async function readFiles(
  source: ByteSource,
  add: (entries: readonly StoredEntry[]) => Promise<void>,
): Promise<Archive> {
  const meta = await smallFile(source, META)
  const manifest = decodeManifest(meta)
  const state = await readState(source, add)
  if (state.entries !== manifest.entries) throw damaged(`the number of entries in ${STATE} does not match ${META}`)
  const sums = await smallFile(source, SUMS)
  const right = sumsText({ [META]: createHash('sha256').update(meta).digest('hex'), [STATE]: state.sum })
  if (sums.toString('latin1') !== right) throw damaged(`the checksums in ${SUMS} do not match the files`)
  const sealedSums = await smallFile(source, SEALED_SUMS)
  if (!(await source.endsInZeros(MAX_SMALL_FILE_SIZE))) throw damaged(`unexpected data after ${SEALED_SUMS}`)
  return { manifest, sums, sealedSums }
}

async function readState(
  source: ByteSource,
  add: (entries: readonly StoredEntry[]) => Promise<void>,
): Promise<{ readonly entries: number; readonly sum: string }> {
  const size = await fileSize(source, STATE, MAX_FILE_SIZE)
  const hash = createHash('sha256')
  const records = new RecordReader()
  let lot: StoredEntry[] = []
  let bytes = 0
  for await (const piece of source.take(size)) {
    hash.update(piece)
    lot.push(...records.read(piece))
    bytes += piece.length
    if (bytes < READ_BATCH_BYTES || lot.length === 0) continue
    await add(lot)
    lot = []
    bytes = 0
  }
  if (lot.length > 0) await add(lot)
  if (!records.isComplete) throw damaged(`${STATE} ends in the middle of an entry`)
  await skipPadding(source, size)
  return { entries: records.count, sum: hash.digest('hex') }
}

async function smallFile(source: ByteSource, name: string): Promise<Buffer> {
  const size = await fileSize(source, name, MAX_SMALL_FILE_SIZE)
  const content = await source.takeWhole(size)
  await skipPadding(source, size)
  return content
}

async function fileSize(source: ByteSource, name: string, largest: number): Promise<number> {
  const head = parseHeader(await source.takeWhole(BLOCK))
  if (head === undefined || head === 'end' || head.name !== name)
    throw damaged(`expected an archive with ${META}, ${STATE}, ${SUMS} and ${SEALED_SUMS}, in that order`)
  if (head.size > largest) throw damaged(`${name} is too large`)
  return head.size
}

async function skipPadding(source: ByteSource, size: number): Promise<void> {
  const padding = await source.takeWhole(paddingOf(size))
  if (padding.some((byte) => byte !== 0)) throw damaged('unexpected data between two files in the archive')
}

async function* unzipped(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let failure: Error | undefined
  async function* noticed(): AsyncGenerator<Uint8Array> {
    try {
      yield* chunks
    } catch (error) {
      failure = error instanceof Error ? error : new Error('the upload failed', { cause: error })
      throw error
    }
  }
  const zipped = Readable.from(noticed())
  const zip = createGunzip({ chunkSize: 256 * 1024 })
  zipped.on('error', (error) => zip.destroy(error))
  try {
    yield* zipped.pipe(zip) as AsyncIterable<Buffer>
  } catch (cause) {
    if (failure !== undefined) throw failure
    if (cause instanceof SnapshotError) throw cause
    throw damaged('the gzip data is invalid or truncated', cause)
  } finally {
    zipped.destroy()
    zip.destroy()
  }
}
