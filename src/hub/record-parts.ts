/** Splits the items of a catalog or an index into parts that Vault can store. Pure. */

/** In characters. With escapes and UTF-8 a part still stays below Vault's 1 MB. */
const MAX_PART_SIZE = 200_000

/** Returns at least one part, and keeps the order. */
export function splitIntoParts<Item>(items: readonly Item[]): Item[][] {
  const parts: Item[][] = [[]]
  let size = 0
  for (const item of items) {
    const { length } = JSON.stringify(item)
    if (size > 0 && size + length > MAX_PART_SIZE) {
      parts.push([])
      size = 0
    }
    size += length
    parts.at(-1)?.push(item)
  }
  return parts
}
