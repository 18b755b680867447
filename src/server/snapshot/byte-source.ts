/** Reads a given number of bytes at a time from a stream of chunks. */
import { damaged } from './errors.ts'

export class ByteSource {
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Buffer = Buffer.alloc(0)

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /**
   * Yields the next `size` bytes, in pieces as they arrive.
   * @throws {SnapshotError} if the stream ends first
   */
  async *take(size: number): AsyncGenerator<Buffer> {
    let left = size
    while (left > 0) {
      const chunk = await this.#next()
      if (chunk === undefined) throw damaged('it is truncated')
      const piece = chunk.subarray(0, left)
      this.#rest = chunk.subarray(piece.length)
      left -= piece.length
      yield piece
    }
  }

  /** Returns the next `size` bytes as one Buffer. Use it only for small sizes. */
  async takeWhole(size: number): Promise<Buffer> {
    const pieces: Buffer[] = []
    for await (const piece of this.take(size)) pieces.push(piece)
    return Buffer.concat(pieces)
  }

  /**
   * Reads the rest of the stream. Returns true if the rest consists only of zeros and is no longer than `most` bytes.
   */
  async endsInZeros(most: number): Promise<boolean> {
    let bytes = 0
    for (let chunk = await this.#next(); chunk !== undefined; chunk = await this.#next()) {
      bytes += chunk.length
      if (bytes > most || chunk.some((byte) => byte !== 0)) return false
      this.#rest = Buffer.alloc(0)
    }
    return true
  }

  /** Closes the underlying stream. */
  async close(): Promise<void> {
    await this.#chunks.return?.()
  }

  async #next(): Promise<Buffer | undefined> {
    if (this.#rest.length > 0) return this.#rest
    const { value, done } = await this.#chunks.next()
    if (done === true) return undefined
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  }
}
