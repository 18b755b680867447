/**
 * Adds aliases to `--json` documents, so that the same information has the same field name in every document. The older
 * field names remain.
 */

/**
 * Lists the aliases for the fields of `T`. This type has the same shape as `T`, except that an array is replaced by its
 * item type. Each string is the alias of the field at that position. Fields that are not listed are never visited,
 * because a document may contain field names that users chose, and those must not get aliases.
 */
export type Aliases<T> = T extends readonly (infer Item)[]
  ? Aliases<Item>
  : T extends object
    ? { readonly [Key in keyof T]?: string | Aliases<T[Key]> }
    : never

/**
 * Returns a copy of `value` in which each listed field is followed by its alias. An alias that ends in `At` is a
 * special case: a time in milliseconds is converted to an ISO string for that alias.
 */
export function withAliases<T extends object>(value: T, aliases: NoInfer<Aliases<T>>): object {
  return copy(value, aliases)
}

function copy(value: object, aliases: object): object {
  if (Array.isArray(value)) return value.map((item: unknown) => (isObject(item) ? copy(item, aliases) : item))
  const result: Record<string, unknown> = {}
  for (const [key, field] of Object.entries(value)) {
    const alias: unknown = Reflect.get(aliases, key)
    result[key] = isObject(alias) && isObject(field) ? copy(field, alias) : field
    if (typeof alias !== 'string') continue
    result[alias] = alias.endsWith('At') && typeof field === 'number' ? new Date(field).toISOString() : field
  }
  return result
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

/** The aliases of a problem or finding whose message is in `text`. */
export const MESSAGE = { text: 'message' } as const
