/** Chooses the placeholders for an `external` entry from its recorded shape. Pure. */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { type DeclaredEntry, joinFieldPath } from '../hub/index.ts'
import { extraKeyOf } from '../hub/shape.ts'
import { placeholder } from './hub-source.ts'

const WITHOUT_SHAPE: Readonly<Record<DeclaredEntry['kind'], readonly string[]>> = {
  connection: ['conn_type', 'host', 'login', 'password'],
  variable: ['value'],
  secret: ['value'],
}

const OF_KIND = { number: 1, boolean: false, list: [], object: {} } as const

/** Keys of `extra` that the hook's constructor validates. A placeholder would make `get_hook()` fail. */
const OMITTED: ReadonlyMap<string, readonly string[]> = new Map([
  ['sftp', ['private_key', 'host_key']],
  ['spark', ['spark-binary']],
  ['ssh', ['private_key', 'host_key']],
  ['vault', ['auth_type']],
])

export function externalPlaceholders(entry: DeclaredEntry): Map<string, Sensitive<Json>> {
  const values = recordedPlaceholders(entry)
  for (const { field } of entry.envVars ?? [])
    if (!values.has(field) && !OMITTED.get(entry.shape?.type ?? '')?.includes(field.replace('extra.', '')))
      values.set(field, placeholder(entry.kind, entry.id, field))
  return values
}

function recordedPlaceholders({ kind, id, shape }: DeclaredEntry): Map<string, Sensitive<Json>> {
  if (shape === undefined) return new Map(WITHOUT_SHAPE[kind].map((name) => [name, placeholder(kind, id, name)]))
  const { type, fields } = shape
  const values = new Map<string, Sensitive<Json>>()
  if (kind === 'connection') values.set('conn_type', type ? sensitive(type) : placeholder(kind, id, 'conn_type'))
  for (const field of fields) {
    const key = kind === 'connection' ? extraKeyOf(field) : undefined
    if (key !== undefined && OMITTED.get(type ?? '')?.includes(key) === true) continue
    values.set(
      joinFieldPath(key === undefined ? [field.name] : ['extra', key]),
      field.kind === 'text' ? placeholder(kind, id, field.name) : sensitive(OF_KIND[field.kind]),
    )
  }
  return values
}
