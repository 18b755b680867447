/**
 * HMAC-SHA-256 (RFC 2104) for many short texts under one key.
 *
 * `createHmac` allocates a native object and prepares the key for each text, which takes longer than the hashing. This
 * class pads the key once, and calls Node's one-shot SHA-256 twice for each text.
 */
import { createHash, hash } from 'node:crypto'

const BLOCK_BYTES = 64
const DIGEST_BYTES = 32
const INNER_PAD = 0x36
const OUTER_PAD = 0x5c
/** The longest text, in UTF-16 code units, that is hashed in one call. A unit takes at most 3 bytes in UTF-8. */
const SHORT_LENGTH = 256

export class HmacKey {
  readonly #inner: Buffer
  readonly #outer: Buffer

  constructor(key: Uint8Array) {
    const block = key.length > BLOCK_BYTES ? hash('sha256', key, 'buffer') : key
    this.#inner = padded(block, INNER_PAD, 3 * SHORT_LENGTH)
    this.#outer = padded(block, OUTER_PAD, DIGEST_BYTES)
  }

  /** Returns the HMAC of the text's UTF-8 bytes. The `binary` encoding has one character for each byte. */
  of(text: string, encoding: 'hex' | 'binary'): string {
    this.#outer.write(this.#innerDigest(text), BLOCK_BYTES, 'binary')
    return hash('sha256', this.#outer, encoding)
  }

  /** Overwrites the key and the remains of earlier texts. Later results are not valid HMACs. */
  wipe(): void {
    this.#inner.fill(0)
    this.#outer.fill(0)
  }

  #innerDigest(text: string): string {
    const inner = this.#inner
    if (text.length > SHORT_LENGTH)
      return createHash('sha256').update(inner.subarray(0, BLOCK_BYTES)).update(text).digest('binary')
    return hash('sha256', new Uint8Array(inner.buffer, 0, BLOCK_BYTES + inner.write(text, BLOCK_BYTES)), 'binary')
  }
}

/** Returns the padded key followed by `room` free bytes, outside the JavaScript heap so that it can be wiped. */
function padded(key: Uint8Array, pad: number, room: number): Buffer {
  const bytes = Buffer.from(new ArrayBuffer(BLOCK_BYTES + room))
  for (let at = 0; at < BLOCK_BYTES; at += 1) bytes[at] = (key[at] ?? 0) ^ pad
  return bytes
}
