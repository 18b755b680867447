/**
 * The keys in plenum.yaml whose values are always strings, never numbers. Values such as `login: 12345` and `version:
 * 3.10` are preserved exactly as written, with or without quotes. Pure.
 */
import type { DocPath } from './messages.ts'

const STRING_KEYS: readonly (readonly [above: readonly string[], keys: ReadonlySet<string | number>])[] = [
  [['airflow'], new Set(['version', 'provider', 'snowflake_provider'])],
  [['projects', '*', 'connections', '*'], new Set(['description', 'host', 'login', 'schema'])],
]

export function isStringKey(path: DocPath): boolean {
  if (path[0] === 'environments' && path[2] === 'overrides') return isStringKey(['projects', ...path.slice(3)])
  if (path[0] === 'environments' && path[2] === 'airflow_location') return true
  const last = path.at(-1) ?? ''
  return STRING_KEYS.some(
    ([above, keys]) =>
      above.length === path.length - 1 &&
      keys.has(last) &&
      above.every((part, index) => part === '*' || part === path[index]),
  )
}
