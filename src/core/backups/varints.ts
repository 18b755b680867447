/** Reads the variable-length integers of protobuf, in which Vault's snapshots store tags and lengths. */

export class VarintReader {
  /** The offset of the next byte. The caller moves it past the fields between two integers. */
  at = 0
  readonly #bytes: Buffer

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  /** An integer that is cut off ends there, and leaves `at` beyond the end. */
  next(): number {
    for (let value = 0, weight = 1; ; weight *= 128) {
      const byte = this.#bytes[this.at++] ?? 0
      value += (byte % 128) * weight
      if (byte < 128) return value
    }
  }
}
