/**
 * Allocates memory for a key outside the JavaScript heap, so that overwriting it really erases the key (S45). Small
 * typed arrays live on the heap, where the garbage collector moves them and leaves copies behind, and native code
 * copies them again. Node's pool of small Buffers is avoided too, because it is shared with all other code.
 */
export function keySpace(bytes: number): Buffer {
  return Buffer.from(new ArrayBuffer(bytes))
}

export function keyCopy(key: Uint8Array): Buffer {
  const copy = keySpace(key.length)
  copy.set(key)
  return copy
}
