/**
 * Allocates memory for a key outside the JavaScript heap, so that overwriting the memory really erases the key
 * (security statement S45).
 *
 * A small typed array would live on the heap, where the garbage collector and native code leave copies of it behind. A
 * small Buffer would come from a pool that Node shares with all other code.
 */
export function keySpace(bytes: number): Buffer {
  return Buffer.from(new ArrayBuffer(bytes))
}

export function keyCopy(key: Uint8Array): Buffer {
  const copy = keySpace(key.length)
  copy.set(key)
  return copy
}
