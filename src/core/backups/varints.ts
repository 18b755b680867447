/** Reads protobuf varints, which Vault's snapshots use for tags and lengths. */

export class VarintReader {
  /** The offset of the next byte. The caller advances it to skip the field data between two varints. */
  at = 0
  readonly #bytes: Buffer

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  /** Reads the next varint. If the input is truncated, returns the partial value and leaves `at` past the end. */
  next(): number {
    for (let value = 0, weight = 1; ; weight *= 128) {
      const byte = this.#bytes[this.at++] ?? 0
      value += (byte % 128) * weight
      if (byte < 128) return value
    }
  }
}
