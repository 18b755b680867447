/**
 * Reads audit logs line by line. A file is identified by its first line, which does not change when log rotation
 * renames or compresses the file. A later read can therefore resume where the previous read ended, and a duplicate file
 * is counted only once.
 */
import { createHash } from 'node:crypto'
import { type FileHandle, open } from 'node:fs/promises'
import { createGunzip } from 'node:zlib'
import type { AuditLog } from './files.ts'
import { type AuditRecord, parseLine } from './record.ts'

/** How far each file has been read, as plain JSON: the offset in its uncompressed text, and its size on disk. */
export type AuditPosition = Readonly<Record<string, { readonly offset: number; readonly size: number }>>

interface ReadOptions {
  /** Records before this time (Unix milliseconds) are skipped. */
  readonly since?: number | undefined
  /** The position at which an earlier read ended. Reading resumes there. */
  readonly from?: AuditPosition | undefined
  /** Called with the number of bytes just read from disk. */
  readonly progress?: (bytes: number) => void
  readonly signal?: AbortSignal | undefined
}

export interface AuditReading {
  /** The number of records passed to `visit`. */
  readonly records: number
  /** The times of the oldest and newest records that were read, including records before `since`. */
  readonly first: number | undefined
  readonly last: number | undefined
  /**
   * The files with unreadable lines. An incomplete last line in the active log file is ignored, because the server may
   * still be writing it.
   */
  readonly damaged: readonly { readonly file: string; readonly lines: number }[]
  readonly position: AuditPosition
}

const MAX_LINE_LENGTH = 16 * 1024 * 1024
const CHUNK = 256 * 1024
const NEWLINE = 10

/**
 * Calls `visit` for each record. Logs are read one after another, so records from several nodes are not in time order.
 */
export async function readAuditLogs(
  logs: readonly AuditLog[],
  visit: (record: AuditRecord) => void,
  { since = 0, from = {}, signal, progress }: ReadOptions = {},
): Promise<AuditReading> {
  const position: Record<string, AuditPosition[string]> = {}
  const damaged = new Map<string, number>()
  let records = 0
  let first: number | undefined
  let last: number | undefined

  async function readFile(log: AuditLog, file: string, handle: FileHandle): Promise<void> {
    const damage = () => void damaged.set(file, (damaged.get(file) ?? 0) + 1)
    const take = (line: string) => {
      const record = parseLine(line)
      if (record === 'request') return
      if (record === 'damaged') return damage()
      first = Math.min(first ?? record.time, record.time)
      last = Math.max(last ?? record.time, record.time)
      if (record.time < since) return
      records += 1
      visit(record)
    }
    try {
      const { size } = await handle.stat()
      const key = await identify(log, handle)
      const known = position[key] ?? from[key] ?? { offset: 0, size: 0 }
      position[key] = known
      if (known.size === size) return
      const lines = new Lines(take, damage)
      for await (const chunk of chunksOf(handle, known.offset, progress)) {
        signal?.throwIfAborted()
        lines.push(chunk)
        position[key] = { offset: known.offset + lines.done, size }
      }
      // Record the size even if no new lines were read. Compressing a rotated file changes its size without adding
      // lines.
      position[key] = { offset: known.offset + lines.done, size }
      if (lines.waiting > 0 && file !== log.name) damage()
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && String(error.code).startsWith('Z_'))) throw error
      // If the uncompressed file still exists, the .gz file is unfinished rather than damaged. gzip removes the
      // uncompressed file only when it has finished.
      if (!log.files.some((plain) => plain !== log.name && `${plain}.gz` === file)) damage()
    }
  }

  for (const log of logs) {
    // Open all files first, so that no file is missed if the log is rotated while it is being read.
    const handles = new Map<string, FileHandle>()
    try {
      for (const file of log.files) handles.set(file, await open(file))
      for (const [file, handle] of handles) await readFile(log, file, handle)
    } finally {
      await Promise.all([...handles.values()].map((handle) => handle.close()))
    }
  }
  return { records, first, last, position, damaged: Array.from(damaged, ([file, lines]) => ({ file, lines })) }
}

async function identify({ name }: AuditLog, handle: FileHandle): Promise<string> {
  const hash = createHash('sha256').update(name)
  for await (const chunk of chunksOf(handle, 0)) {
    const end = chunk.indexOf(NEWLINE)
    hash.update(end === -1 ? chunk : chunk.subarray(0, end))
    if (end !== -1) break
  }
  return hash.digest('base64url')
}

/** Yields the file's uncompressed text from `offset`. Each chunk is valid only until the next one is requested. */
async function* chunksOf(
  handle: FileHandle,
  offset: number,
  progress?: ReadOptions['progress'],
): AsyncGenerator<Buffer> {
  const { buffer: magic } = await handle.read(Buffer.alloc(2), 0, 2, 0)
  if (magic.readUInt16BE() !== 0x1f8b) return yield* bytesOf(handle, offset, progress)
  const text = createGunzip({ chunkSize: CHUNK / 4 })
  const feed = async () => {
    for await (const chunk of bytesOf(handle, 0, progress)) {
      await new Promise((taken) => text.write(chunk, taken))
      if (text.destroyed) return
    }
    text.end()
  }
  feed().catch((error: Error) => text.destroy(error))
  let skip = offset
  for await (const chunk of text as AsyncIterable<Buffer>) {
    if (skip < chunk.length) yield chunk.subarray(skip)
    skip = Math.max(0, skip - chunk.length)
  }
}

async function* bytesOf(
  handle: FileHandle,
  offset: number,
  progress?: ReadOptions['progress'],
): AsyncGenerator<Buffer> {
  const buffer = Buffer.allocUnsafe(CHUNK)
  for (let at = offset; ;) {
    const { bytesRead } = await handle.read(buffer, 0, CHUNK, at)
    if (bytesRead === 0) return
    at += bytesRead
    progress?.(bytesRead)
    yield buffer.subarray(0, bytesRead)
  }
}

/** Splits chunks into lines, buffering at most one line. */
class Lines {
  /** The number of bytes in the complete lines seen so far. */
  done = 0
  /** The number of bytes in the current, incomplete line. */
  waiting = 0
  #parts: Buffer[] = []
  readonly #take: (line: string) => void
  readonly #tooLong: () => void

  constructor(take: (line: string) => void, tooLong: () => void) {
    this.#take = take
    this.#tooLong = tooLong
  }

  push(chunk: Buffer): void {
    let start = 0
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      const length = this.waiting + end - start
      if (length > MAX_LINE_LENGTH) this.#tooLong()
      else if (this.waiting > 0) this.#take(Buffer.concat([...this.#parts, chunk.subarray(0, end)]).toString())
      else if (length > 1) this.#take(chunk.toString('utf8', start, end))
      this.done += length + 1
      this.waiting = 0
      this.#parts = []
      start = end + 1
    }
    this.waiting += chunk.length - start
    if (this.waiting <= MAX_LINE_LENGTH) this.#parts.push(Buffer.from(chunk.subarray(start)))
  }
}

/**
 * Returns a message for each missing or unreadable part of the logs, to warn that some requests may be unaccounted for.
 */
export function lossesOf(logs: readonly AuditLog[], damaged: AuditReading['damaged']): string[] {
  return [
    ...logs
      .filter(({ hasGap }) => hasGap)
      .map(({ name }) => `audit log ${name} is missing at least one of its rotated files`),
    ...damaged.map(({ file, lines }) => `${file} has unreadable lines: ${lines}`),
  ]
}
