/**
 * Adds aliases to `--json` documents, so that the same information has the same field name in every document. The older
 * field names remain.
 */

/**
 * Lists the aliases for the fields of `T`. It has the same shape as `T`, except that an array is replaced by its item
 * type. Each string is the alias of the field at that position. Only the listed fields are visited, because documents
 * also contain field names that users chose.
 */
export type Aliases<T> = T extends readonly (infer Item)[]
  ? Aliases<Item>
  : T extends object
    ? { readonly [Key in keyof T]?: string | Aliases<T[Key]> }
    : never

/**
 * Returns a copy of `value` in which each listed field is followed by its alias. If an alias ends in `At` and the field
 * is a time in milliseconds, the alias gets that time as an ISO string.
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
