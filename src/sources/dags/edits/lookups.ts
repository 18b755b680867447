/** The Python code that reads an entry through Airflow. */
import type { Target } from './entries.ts'

const IMPORT_MODULES = {
  2: { Variable: 'airflow.models', BaseHook: 'airflow.hooks.base' },
  3: { Variable: 'airflow.sdk', Connection: 'airflow.sdk' },
} as const

/** Returns the code that reads a field as a string. `connection` is the code that returns the connection. */
function fieldCode(connection: string, field: NonNullable<Target['field']>): string {
  if (field === 'port') return `str(${connection}.port)`
  return `${connection}.${field.replace(/^extra\.(.*)/, 'extra_dejson.get("$1")')}`
}

/** Returns a lookup and the import that it needs, for a file whose own imports are unknown. */
export function lookupCode(
  kind: 'connection' | 'variable',
  { id, field }: Target,
  airflow: 2 | 3,
): { readonly code: string; readonly importLine: string } {
  const [module, name, method] =
    kind === 'variable'
      ? [IMPORT_MODULES[airflow].Variable, 'Variable', 'get']
      : airflow === 2
        ? [IMPORT_MODULES[2].BaseHook, 'BaseHook', 'get_connection']
        : [IMPORT_MODULES[3].Connection, 'Connection', 'get']
  const call = `${name}.${method}("${id}")`
  return { code: field === undefined ? call : fieldCode(call, field), importLine: `from ${module} import ${name}` }
}
