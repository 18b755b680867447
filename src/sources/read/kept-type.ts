/**
 * Says so where a connection's type is stored as the source has it, although Airflow may translate it (`postgresql` to
 * `postgres`, `-` to `_`).
 *
 * Airflow translates only the types that it reads from a URI or from `AIRFLOW_CONN_…`. It keeps a type as written in
 * its database, in files of connections, and from `airflow connections add --conn-type`, and so does Plenum for these
 * sources. Providers up to 4.7.1 read such a type from Vault unchanged, and later ones translate it themselves.
 */
import { normalizeConnType, normalizedTypeText } from '../../airflow/index.ts'
import type { Note } from './found.ts'

export function keptTypeNotes(type: string): readonly Note[] {
  if (normalizeConnType(type) === type) return []
  const text = `its type is stored unchanged; providers from 4.7.2 on read it from Vault as ${normalizedTypeText(type)}`
  return [{ kind: 'normalised', text }]
}
