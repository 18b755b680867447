/**
 * Adds a note if Airflow may read an imported connection's type differently: `postgresql` as `postgres`, or `-` as `_`.
 *
 * Airflow normalises the type only in a URI or in `AIRFLOW_CONN_…`. It keeps the type as written in its database, in
 * connection files and in `airflow connections add --conn-type`. Plenum therefore imports types from those three
 * sources unchanged. When reading from Vault, the HashiCorp provider keeps the type up to version 4.7.1, and normalises
 * it in later versions.
 */
import { normalizeConnType, normalizedTypeText } from '../../airflow/index.ts'
import type { Note } from './found.ts'

export function keptTypeNotes(type: string): readonly Note[] {
  if (normalizeConnType(type) === type) return []
  const text = `the connection type is stored unchanged, but the HashiCorp provider (4.7.2 or later) reads it as ${normalizedTypeText(type)}`
  return [{ kind: 'normalised', text }]
}
