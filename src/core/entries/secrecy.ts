/** Decides which values may be shown, and which may stand in a file that others read. What is in doubt is a secret. Pure. */
import { formOf, isSecretField } from '../../airflow/index.ts'
import { classifyName, findSecrets, isSecretHost } from '../../airflow/detect/index.ts'
import { splitFieldPath, textOf } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { isSame, UNREAD, type Value, type Values } from './content.ts'
import type { Entry } from './entry.ts'

type Known = Pick<Entry, 'kind' | 'id' | 'declared'>

/** The type of a connection, or `''` where it is not known. */
export function typeOf({ declared }: Known, fields: Values): string {
  const stored = fields.get('conn_type')
  if (stored !== undefined && stored !== UNREAD) return textOf(stored).reveal()
  const written = declared?.fields.get('conn_type')
  return written?.kind === 'literal' && typeof written.value === 'string' ? written.value : ''
}

/** True for what stands in plenum.yaml anyway, and for the settings of a connection. */
export function mayShow(entry: Known, type: string, field: string, value: Value): boolean {
  if (value === UNREAD) return false
  const source = entry.declared?.fields.get(field)
  if (source?.kind === 'literal' && isSame(sensitive(source.value), value)) return true
  if (source !== undefined && source.kind !== 'literal' && !['host', 'port', 'schema'].includes(field)) return false
  return isSetting(entry, type, field, value) && !looksSecret(entry, type, field, value)
}

/** Whether the value may go into plenum.yaml, or into another file that git tracks. */
export function mayPublish(entry: Known, type: string, field: string, value: Value): boolean {
  if (looksSecret(entry, type, field, value)) return false
  if (entry.declared?.fields.get(field)?.kind === 'literal' || isSetting(entry, type, field, value)) return true
  return classifyName(telling(entry, field), textOf(value)).kind === 'configuration'
}

export function looksSecret(entry: Known, type: string, field: string, value: Value): boolean {
  const clear = value.reveal()
  if (entry.kind === 'secret') return true
  if (typeof clear === 'boolean') return false
  if (entry.kind === 'connection' && isSecretField(type, splitFieldPath(field))) return true
  if (field === 'host' && typeof clear === 'string') return isSecretHost(clear)
  return findSecrets(telling(entry, field), clear).length > 0
}

function isSetting({ kind }: Known, type: string, field: string, value: Value): boolean {
  if (kind !== 'connection') return false
  const [, key] = splitFieldPath(field)
  return (
    key === undefined ||
    ['boolean', 'number'].includes(typeof value.reveal()) ||
    formOf(type).extra.some(({ name }) => name === key)
  )
}

/** The name that tells most about a value. */
function telling({ kind, id }: Known, field: string): string {
  return kind === 'variable' ? id : (splitFieldPath(field).at(-1) ?? field)
}
