/**
 * The places of plenum.yaml that take a text and never a number. There, `login: 12345` and `version: 3.10` are kept as
 * they are written, with or without quotes. Pure.
 */
import type { DocPath } from './messages.ts'

const PLACES: readonly (readonly [above: readonly string[], keys: ReadonlySet<string | number>])[] = [
  [['airflow'], new Set(['version', 'provider'])],
  [['projects', '*', 'connections', '*'], new Set(['description', 'host', 'login', 'schema'])],
]

export function isTextPlace(path: DocPath): boolean {
  if (path[0] === 'environments' && path[2] === 'overrides') return isTextPlace(['projects', ...path.slice(3)])
  const last = path.at(-1) ?? ''
  return PLACES.some(
    ([above, keys]) =>
      above.length === path.length - 1 &&
      keys.has(last) &&
      above.every((part, index) => part === '*' || part === path[index]),
  )
}
