/** Returns a function that computes a value, such as an index, once for each object. The objects must not change. */
export function derived<Source extends object, Value extends object>(
  compute: (source: Source) => Value,
): (source: Source) => Value {
  const known = new WeakMap<Source, Value>()
  return (source) => {
    let value = known.get(source)
    if (value === undefined) known.set(source, (value = compute(source)))
    return value
  }
}
