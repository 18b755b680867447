/** Streams a request body that may be too large to fit in memory. */
import type { Readable } from 'node:stream'
import { invalidRequest, LogicalError } from '../logical/index.ts'

/** The maximum snapshot size (8 GiB) plus an allowance for archive overhead. */
export const MAX_UPLOAD_BYTES: number = 8 * 1024 ** 3 + 64 * 1024 ** 2

/**
 * Yields the chunks of a request body as they arrive.
 * @throws {LogicalError} during iteration: 413 if the body exceeds `maxBytes`, 400 if the client disconnects
 */
export async function* uploadOf(body: Readable, maxBytes: number): AsyncGenerator<Uint8Array> {
  let size = 0
  try {
    // Keep the connection open if the consumer stops reading early, because the response still has to be sent.
    for await (const chunk of body.iterator({ destroyOnReturn: false })) {
      const bytes = chunk as Buffer
      size += bytes.length
      if (size > maxBytes) throw new LogicalError('too-large', 'http: request body too large', 'bare')
      yield bytes
    }
  } catch (error) {
    if (error instanceof LogicalError) throw error
    throw invalidRequest('incomplete request body: the client closed the connection')
  }
}
