/**
 * Limits for files that people write. Nobody writes a larger or deeper one by hand, and reading it would only exhaust
 * the memory or the stack.
 */

/** In bytes. */
export const MAX_FILE_SIZE: number = 64 * 1024 * 1024

/** For the small files that Plenum writes itself: descriptions, markers, credentials. In bytes. */
export const MAX_RECORD_SIZE: number = 1024 * 1024

export function sizeText(bytes: number): string {
  return bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20} MiB` : `${bytes} bytes`
}

/** Levels of a tree: YAML and JSON. */
export const DEEPEST = 64

/** Goes through the tree level by level: a recursion would exhaust the stack on the trees that this has to find. */
export function isTooDeep(tree: unknown): boolean {
  let level = [tree]
  for (let depth = 0; depth <= DEEPEST; depth += 1) {
    level = level.flatMap((node): unknown[] => (typeof node === 'object' && node !== null ? Object.values(node) : []))
    if (level.length === 0) return false
  }
  return true
}
