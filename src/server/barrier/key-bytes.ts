/**
 * Allocates memory for a key outside the JavaScript heap, so that overwriting the memory really erases the key (S45).
 * Small typed arrays are unsuitable because they live on the heap. The garbage collector leaves copies behind when it
 * moves them, and native code makes further copies. Node's pool of small Buffers is avoided too, because it is shared
 * with all other code.
 */
export function keySpace(bytes: number): Buffer {
  return Buffer.from(new ArrayBuffer(bytes))
}

export function keyCopy(key: Uint8Array): Buffer {
  const copy = keySpace(key.length)
  copy.set(key)
  return copy
}
