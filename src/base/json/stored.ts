/**
 * Parses large JSON files that Plenum wrote. Memory use stays proportional to the file size, even if a file was
 * tampered with.
 */
import * as z from 'zod'

/**
 * Limits how many JSON values a file of a given size may contain. Each `{`, `[` or `,` counts as one value, and
 * Plenum's own files average at least eight characters per value. Denser JSON, such as `[{},{},…]`, takes 20 times its
 * size in memory when parsed.
 */
const MIN_CHARACTERS_PER_VALUE = 8
/** A fixed allowance that is added to each file's limit on JSON values, so that small files are not rejected. */
const SPARE_VALUES = 100_000

/**
 * Parses a stored file. Returns undefined if the file is not valid JSON, or contains more values than Plenum would
 * write in a file of that size.
 */
export function parseStoredJson(text: string): unknown {
  let left = text.length / MIN_CHARACTERS_PER_VALUE + SPARE_VALUES
  for (const opening of ['{', '[', ','])
    for (let at = text.indexOf(opening); at !== -1 && left >= 0; at = text.indexOf(opening, at + 1)) left -= 1
  if (left < 0) return undefined
  try {
    return JSON.parse(text)
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/**
 * Like `z.array`, but stops at the first invalid item to save memory. `z.array` would allocate about 1 KB of error
 * details for every invalid item.
 */
export function listOf<T>(item: z.ZodType<T>): z.ZodType<T[]> {
  return z.custom<unknown[]>(Array.isArray).transform((items, context) => {
    const list: T[] = []
    for (const one of items) {
      const parsed = item.safeParse(one)
      if (!parsed.success) {
        context.addIssue(`item ${list.length} is invalid`)
        return z.NEVER
      }
      list.push(parsed.data)
    }
    return list
  })
}
