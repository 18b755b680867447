/**
 * Some commands use different `--json` field names for the same information. This module adds a common name as an
 * alias, and keeps the original field.
 */

/**
 * Maps fields of `T` to their aliases, such as `{ findings: { text: 'message' } }`. For an array, list the fields of
 * its items. Only the listed fields get aliases, because a document may also contain field names that users chose.
 */
export type Aliases<T> = T extends readonly (infer Item)[]
  ? Aliases<Item>
  : T extends object
    ? { readonly [Key in keyof T]?: string | Aliases<T[Key]> }
    : never

/**
 * Returns a copy of `value` in which each field listed in `aliases` is repeated under a second name, its alias. If the
 * alias ends in `At` and the field is a timestamp in milliseconds, the alias gets an ISO string.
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
