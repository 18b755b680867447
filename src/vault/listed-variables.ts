/** The environment variables that a credential folder lists, and how to find their values in Vault's data. Pure. */
import { parseRecord } from '../base/json/record.ts'
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { WHOLE_URL } from '../base/text/whole-url.ts'
import { connectionUrl } from './connection-url.ts'

export interface ListedVariable {
  readonly name: string
  /** The path of the entry, relative to the mount. */
  readonly path: string
  /** The keys that lead to the value. */
  readonly keys: readonly string[]
  /** Whether the variable has the path of a file with the value. */
  readonly isFile: boolean
  /** Whether Airflow masks the value in its logs. */
  readonly isSecret: boolean
}

export function isListedVariable(one: Partial<Record<keyof ListedVariable, unknown>> | null): one is ListedVariable {
  return Array.isArray(one?.keys) && [one.name, one.path, ...one.keys].every((text) => typeof text === 'string')
}

/** Returns undefined if there is no such field. A connection's `extra` may be stored as a string of JSON. */
export function textAtKeys(data: Sensitive<Json>, keys: readonly string[]): Sensitive<string> | undefined {
  let value: unknown = data.reveal()
  if (keys[0] === WHOLE_URL) {
    const url = connectionUrl(value as Record<string, unknown>)
    return url === undefined ? undefined : sensitive(url)
  }
  for (const key of keys) {
    const record = typeof value === 'string' ? parseRecord(value) : value
    const has = typeof record === 'object' && record !== null && !Array.isArray(record) && Object.hasOwn(record, key)
    value = has ? (record as Record<string, unknown>)[key] : null
  }
  return value === null ? undefined : sensitive(typeof value === 'string' ? value : JSON.stringify(value as Json))
}
