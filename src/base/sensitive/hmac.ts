import { createHmac } from 'node:crypto'

/** An HMAC-SHA-256 key that can be erased when the server is sealed. */
export class HmacKey {
  readonly #key: Uint8Array

  constructor(key: Uint8Array) {
    // An ArrayBuffer is outside the JavaScript heap, where the garbage collector would leave copies of the key.
    this.#key = new Uint8Array(new ArrayBuffer(key.length))
    this.#key.set(key)
  }

  /** Returns the HMAC of the text's UTF-8 bytes. The `binary` encoding has one character for each byte. */
  of(text: string, encoding: 'hex' | 'binary'): string {
    return createHmac('sha256', this.#key).update(text).digest(encoding)
  }

  /** Overwrites the key with zeros. */
  wipe(): void {
    this.#key.fill(0)
  }
}
