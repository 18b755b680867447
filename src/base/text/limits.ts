/**
 * Size and depth limits for user-written files. They keep a huge or deeply nested file from exhausting the memory or
 * the stack. No hand-written file exceeds them.
 */

/** In bytes. */
export const MAX_FILE_SIZE: number = 64 * 1024 * 1024

/** The size limit in bytes for the small files that Plenum writes itself: descriptions, markers and credentials. */
export const MAX_RECORD_SIZE: number = 1024 * 1024

export function sizeText(bytes: number): string {
  return bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20} MiB` : `${bytes} bytes`
}

/** The maximum nesting depth of YAML and JSON data. */
export const MAX_NESTING_DEPTH = 64

/**
 * Checks whether a tree exceeds the depth limit. Iterates level by level, because recursion would overflow the stack on
 * very deep trees.
 */
export function isTooDeep(tree: unknown): boolean {
  let level = [tree]
  for (let depth = 0; depth <= MAX_NESTING_DEPTH; depth += 1) {
    level = level.flatMap((node): unknown[] => (typeof node === 'object' && node !== null ? Object.values(node) : []))
    if (level.length === 0) return false
  }
  return true
}
