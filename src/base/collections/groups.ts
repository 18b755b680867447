/** Helpers for grouping items by key. */

export function append<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}

/** `Map.groupBy`, with a type that says that no group is empty. */
export function groupBy<K, V>(items: Iterable<V>, keyOf: (item: V) => K): Map<K, [V, ...V[]]> {
  return Map.groupBy(items, (item) => keyOf(item)) as Map<K, [V, ...V[]]>
}
