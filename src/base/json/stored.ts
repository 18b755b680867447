/** Parses large JSON files that Plenum wrote, with memory in proportion to their size even if somebody replaced them. */
import { z } from 'zod'

/** Plenum writes at most one object, array or comma in eight characters. `[{},{},…]` takes 20 times its size. */
const MIN_CHARACTERS_PER_VALUE = 8
/** Small files may be denser. */
const SPARE_VALUES = 100_000

/** Undefined if the text is not JSON, or is too dense to be one of Plenum's files. */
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

/** Like `z.array`, but stops at the first invalid item. `z.array` builds an issue for each, at a kilobyte apiece. */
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
