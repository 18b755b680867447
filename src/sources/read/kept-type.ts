/**
 * Adds a note when a connection's type is stored unchanged although Airflow may normalise it (`postgresql` to
 * `postgres`, `-` to `_`).
 *
 * Airflow normalises a type only when it reads the connection from a URI or from `AIRFLOW_CONN_…`. It keeps the type as
 * written in its database, in connection files and in `airflow connections add --conn-type`, so Plenum does the same
 * for these sources. When the HashiCorp provider reads such a type from Vault, versions up to 4.7.1 leave it unchanged
 * and later versions normalise it.
 */
import { normalizeConnType, normalizedTypeText } from '../../airflow/index.ts'
import type { Note } from './found.ts'

export function keptTypeNotes(type: string): readonly Note[] {
  if (normalizeConnType(type) === type) return []
  const text = `the connection type is stored unchanged, but version 4.7.2 and later of the HashiCorp provider read it as ${normalizedTypeText(type)}`
  return [{ kind: 'normalised', text }]
}
