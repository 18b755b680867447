/**
 * Adds a note if Airflow may read an imported connection's type differently: `postgresql` as `postgres`, or `-` as `_`.
 *
 * Airflow normalises a type that comes from a URI or from `AIRFLOW_CONN_…`. It does not normalise a type that comes
 * from its database, a connection file or `airflow connections add --conn-type`. Plenum therefore imports types from
 * those three sources unchanged. However, since version 4.7.2, the HashiCorp provider normalises the types that it
 * reads from Vault.
 */
import { normalizeConnType, normalizedTypeText } from '../../airflow/index.ts'
import type { Finding, FoundEntry, Note } from './found.ts'
import { plenum } from '../../base/findings/command-line.ts'

export function keptTypeNotes(type: string): readonly Note[] {
  if (normalizeConnType(type) === type) return []
  const text = `the connection type is stored unchanged, but the HashiCorp provider (4.7.2 or later) reads it as ${normalizedTypeText(type)}`
  return [{ kind: 'normalised', text }]
}

/** Airflow never trims a connection's type, so the import does not either. */
export function typeWarnings({ kind, id, data, origin }: FoundEntry): readonly Finding[] {
  const { conn_type: type } = data.reveal()
  if (kind !== 'connection' || typeof type !== 'string' || !/\s/.test(type)) return []
  const text =
    'conn_type contains whitespace, so Airflow fails with "Unknown hook type"; Plenum does not change the type'
  const hint = `remove the whitespace in the source, or after the import with ${plenum('set')}`
  return [{ severity: 'warning', code: 'import-conn-type', where: origin.where, id, text, hint }]
}
