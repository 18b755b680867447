/** Converts what a user entered for a connection into the form that its hook reads. */
import { formOf, withoutPrefix } from '../airflow/connection-types.ts'
import { encodeSnowflakeKey, type InstalledAirflow } from '../airflow/snowflake.ts'
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { objectIn, textOf } from './stored-fields.ts'

/** Returns `value` itself if it needs no conversion, or is invalid. `old` is the value that it replaces. */
export function inHookForm(
  { type, airflow }: { readonly type: string; readonly airflow: InstalledAirflow | undefined },
  field: string,
  value: Sensitive<Json>,
  old?: Sensitive<Json>,
): Sensitive<Json> {
  const text = value.reveal()
  if (typeof text !== 'string') return value
  const { key, extra } = formOf(type)
  const name = withoutPrefix(field)
  let stored: Json = text
  if (key?.reader === 'snowflake' && key.field === name)
    stored = encodeSnowflakeKey(text, airflow, old && textOf(old).reveal())
  else if (extra.some((one) => one.kind === 'object' && `extra.${one.name}` === name)) stored = objectIn(text) ?? text
  return stored === text ? value : value.map(() => stored)
}
