/** The devices for the two special values of `file_path`: `stdout` and `discard`. */
import { createBatchSink } from './batch-sink.ts'
import type { AuditSink } from './line-sink.ts'

/** Writes a string. Resolves once it has been written, and rejects if the write fails. */
export type WriteText = (text: string) => Promise<void>

export function createStdoutDevice(write: WriteText): AuditSink {
  return createBatchSink({
    name: 'the audit log on standard output',
    send: (lines) => write(lines.join('')),
    reopen: () => undefined,
    close: () => undefined,
  })
}

/** Creates a device that discards every line, for benchmarks and for servers that deliberately run without a log. */
export function createDiscardDevice(): AuditSink {
  return { write: () => Promise.resolve(), reopen: () => undefined, close: () => undefined }
}
