/**
 * Computes per-field digests of the values that Airflow reads, so that two results can be compared without revealing
 * either.
 */
import type { AirflowReading } from '../../airflow/index.ts'
import {
  type Fingerprint,
  type FingerprintKey,
  fingerprint,
  type Json,
  Sensitive,
  sensitive,
} from '../../base/sensitive/index.ts'

/** Airflow's versions and processes disagree on whether any other empty field is missing. */
const KEPT_IF_EMPTY: ReadonlySet<string> = new Set(['host', 'login', 'schema'])

/** Returns a digest for each field that is not missing. */
export function digestsOf(
  reading: Exclude<AirflowReading, { kind: 'lost' }>,
  key: FingerprintKey,
): Readonly<Record<string, Fingerprint>> {
  const fields: Readonly<Record<string, Json | Sensitive<Json> | undefined>> =
    reading.kind === 'variable' ? { value: reading.value } : connectionFields(reading.connection)
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, field]) => {
      const value = field instanceof Sensitive ? field : sensitive(field ?? null)
      const isKept = value.reveal() === '' && KEPT_IF_EMPTY.has(name)
      return isEmpty(value.reveal()) && !isKept ? [] : [[name, fingerprint(value, key)]]
    }),
  )
}

type Connection = Extract<AirflowReading, { kind: 'connection' }>['connection']

/** Returns a connection's fields under Airflow's field names. */
export function connectionFields(connection: Connection): Readonly<Record<string, Json | Sensitive<Json> | undefined>> {
  const { connType, description, host, login, password, schema, port, extra } = connection
  return { conn_type: connType, description, host, login, password, schema, port, extra }
}

function isEmpty(value: Json): boolean {
  if (value === null || value === '') return true
  return typeof value === 'object' && !Array.isArray(value) && Object.keys(value).length === 0
}

/** Returns the names of the fields that differ or exist in only one of the two sets. */
export function differingFields(
  a: Readonly<Record<string, string>>,
  b: Readonly<Record<string, string>>,
): readonly string[] {
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].filter((field) => a[field] !== b[field])
}
