/**
 * Streams a binary response to the client, with backpressure.
 *
 * Invariant: the source iterator is always closed, so that it can release its resources. If the response cannot be
 * completed, the connection is aborted, so the client never mistakes a truncated response for a complete one.
 */
import type { Writable } from 'node:stream'
import type { ByteStream } from '../logical/index.ts'

/** The writable response. */
export interface Sink extends Writable {
  readonly headersSent: boolean
  setTimeout(ms: number, then?: () => void): unknown
}

export interface StreamRules {
  /** Sends status and headers. */
  readonly begin: () => void
  /** How long the client may stop reading before the response is aborted, in ms. */
  readonly stallMs: number
}

/**
 * Sends a stream as the response. Rejects if the source throws. If the source throws before its first chunk, the caller
 * can still send a different response.
 */
export async function sendStream(sink: Sink, { chunks }: ByteStream, { begin, stallMs }: StreamRules): Promise<void> {
  const bytes = chunks[Symbol.asyncIterator]()
  try {
    let next = await bytes.next()
    if (sink.destroyed) return
    sink.setTimeout(stallMs, () => sink.destroy())
    begin()
    while (next.done !== true && !sink.destroyed) {
      if (!sink.write(next.value)) await drained(sink)
      next = await bytes.next()
    }
    // Clear the stall timeout, so that a keep-alive connection gets the normal idle timeout.
    sink.setTimeout(0)
    sink.end()
  } catch (error) {
    if (sink.headersSent) sink.destroy()
    throw error
  } finally {
    await bytes.return?.()
  }
}

/** Resolves when the sink has drained or closed. */
function drained(sink: Writable): Promise<void> {
  return new Promise((resolve) => {
    const settle = (): void => {
      sink.off('drain', settle)
      sink.off('close', settle)
      resolve()
    }
    if (sink.destroyed) resolve()
    else sink.once('drain', settle).once('close', settle)
  })
}
