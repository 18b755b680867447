/**
 * Reads a raft snapshot of Vault or OpenBao, and builds modified copies to restore on a temporary server. A snapshot is
 * a gzipped tar. Its `state.bin` is a sequence of length-prefixed protobuf messages. The first field of each message is
 * a storage key.
 */
import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { archiveEnd, BLOCK, fileHeader, paddingOf, parseHeader } from '../../server/snapshot/tar.ts'
import { sha256 } from './archive.ts'
import { BackupError } from './errors.ts'
import { VarintReader } from './varints.ts'

const MAX_UNPACKED_SIZE = 2 ** 31 - 1
const KEY_TAG = 0x0a

/**
 * A dummy file name. If it appears in the server's error, the snapshot's sealed checksums were verified successfully.
 */
export const SEAL_CHECK_PASSED = 'plenum-seal-check'

export interface RaftSnapshot {
  readonly meta: Buffer
  readonly state: Buffer
  readonly sealedSums: Buffer
  readonly entries: readonly {
    readonly key: string
    readonly start: number
    readonly keyEnd: number
    readonly end: number
  }[]
}

/** @throws {BackupError} 'backup-damaged' unless the files match their checksums */
export async function readRaftSnapshot(archive: Buffer, name: string): Promise<RaftSnapshot> {
  const damaged = (why: string) => new BackupError('backup-damaged', `the snapshot in ${name} ${why}`)
  const tar = await promisify(gunzip)(archive, { maxOutputLength: MAX_UNPACKED_SIZE, chunkSize: 2 ** 20 })
  const files = new Map<string, Buffer>()
  for (let at = 0; ;) {
    const head = parseHeader(tar.subarray(at, at + BLOCK))
    if (head === 'end') break
    if (head === undefined) throw damaged('is not a tar archive')
    files.set(head.name, tar.subarray(at + BLOCK, at + BLOCK + head.size))
    at += BLOCK + head.size + paddingOf(head.size)
  }
  const [meta, state, sums, sealedSums] = ['meta.json', 'state.bin', 'SHA256SUMS', 'SHA256SUMS.sealed'].map((file) =>
    files.get(file),
  )
  if (!meta || !state || !sums || !sealedSums || files.size > 4) throw damaged('does not contain the expected files')
  const lines = sums.toString().trim().split('\n').sort()
  if (lines.join() !== sumLines(meta, state).sort().join()) throw damaged('does not match its checksums')
  const entries = entriesOf(state)
  if (entries === undefined || sizeIn(meta) !== state.length) throw damaged('has a malformed state.bin')
  return { meta, state, sealedSums, entries }
}

/**
 * Returns a copy of the snapshot without the matching keys. The copy has no sealed checksums, so it needs a forced
 * restore.
 */
export function copyWithout(snapshot: RaftSnapshot, isLeftOut: (key: string) => boolean): Promise<Buffer> {
  const kept = snapshot.entries.filter(({ key }) => !isLeftOut(key))
  const state = Buffer.concat(kept.map(({ start, end }) => snapshot.state.subarray(start, end)))
  const meta = Buffer.from(snapshot.meta.toString().replace(SIZE, `"Size":${state.length}`))
  return pack({
    'meta.json': meta,
    'state.bin': state,
    SHA256SUMS: Buffer.from(`${sumLines(meta, state).join('\n')}\n`),
  })
}

/**
 * Returns a deliberately invalid copy of the snapshot, for testing a server's seal key without restoring anything.
 *
 * The server first verifies the sealed checksums, which requires the right seal key. Next it checks the plaintext
 * checksums. That check always fails, because they list only the dummy file `SEAL_CHECK_PASSED`.
 */
export function copyForSealCheck({ meta, state, sealedSums }: RaftSnapshot): Promise<Buffer> {
  const sums = Buffer.from(`${'0'.repeat(64)}  ${SEAL_CHECK_PASSED}\n`)
  return pack({ 'meta.json': meta, 'state.bin': state, SHA256SUMS: sums, 'SHA256SUMS.sealed': sealedSums })
}

const SIZE = /"Size":\s*(\d+)/

function sizeIn(meta: Buffer): number {
  return Number(SIZE.exec(meta.toString())?.[1])
}

function sumLines(meta: Buffer, state: Buffer): string[] {
  return [`${sha256(meta)}  meta.json`, `${sha256(state)}  state.bin`]
}

function entriesOf(state: Buffer): RaftSnapshot['entries'] | undefined {
  const entries = []
  const reader = new VarintReader(state)
  while (reader.at < state.length) {
    const start = reader.at
    const end = reader.next() + reader.at
    if (state[reader.at++] !== KEY_TAG) return undefined
    const keyEnd = reader.next() + reader.at
    if (!(keyEnd <= end && end <= state.length)) return undefined
    entries.push({ key: state.toString('utf8', reader.at, keyEnd), start, keyEnd, end })
    reader.at = end
  }
  return entries
}

/** Packs the files without compression, because the values are encrypted and the copy stays on this machine. */
function pack(files: Readonly<Record<string, Buffer>>): Promise<Buffer> {
  const parts = Object.entries(files).flatMap(([name, content]) => [
    fileHeader({ name, size: content.length }, 0),
    content,
    Buffer.alloc(paddingOf(content.length)),
  ])
  return promisify(gzip)(Buffer.concat([...parts, archiveEnd()]), { level: 0, chunkSize: 2 ** 20 })
}
