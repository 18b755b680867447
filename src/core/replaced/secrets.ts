/** Decides which fields are secrets, which never return to an earlier value by themselves. Pure. */
import { isSecretField, isSensitiveName, parseJsonText } from '../../airflow/index.ts'
import { classifyName, isSecretHost } from '../../airflow/detect/index.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import { type DeclaredEntry, splitFieldPath, textOf } from '../../hub/index.ts'

export interface EntryName extends Pick<DeclaredEntry, 'kind' | 'id'> {
  readonly project?: string | undefined
}

export type Fields = ReadonlyMap<string, Sensitive<Json>>

/** `fields` are all of one version, because the type of a connection says which keys of its `extra` are secret. */
export function isSecretValue(entry: EntryName, fields: Fields, field: string): boolean {
  const value = fields.get(field)
  if (value === undefined) return false
  if (entry.kind === 'secret') return true
  const verdict = classify(entry, field, value)
  if (entry.kind === 'variable') {
    if (isSensitiveName(entry.id)) return verdict !== 'configuration'
    // A JSON document of settings may toggle, even if a secret is among them.
    const clear = value.reveal()
    return verdict === 'secret' && typeof clear === 'string' && !isDocument(clear)
  }
  const keys = splitFieldPath(field)
  const type = fields.get('conn_type')?.reveal()
  const isByName = isSecretField(typeof type === 'string' ? type : '', keys)
  if (keys.length === 1) return isByName || (field === 'host' && isSecretHost(textOf(value).reveal()))
  return isByName ? verdict !== 'configuration' : verdict === 'secret'
}

/** The fields that a revocation of this very entry is about. Its secret may be one that Plenum does not recognise. */
export function revocableFields(entry: EntryName, fields: Fields): string[] {
  const secrets = [...fields.keys()].filter((field) => isSecretValue(entry, fields, field))
  return secrets.length > 0 ? secrets : [entry.kind === 'variable' ? 'value' : 'host'].filter((one) => fields.has(one))
}

/** Whether another entry with the same value has the same secret. Not so for the `user` or `region` of a service secret. */
export function isDistinctive(entry: EntryName, fields: Fields, field: string): boolean {
  const value = fields.get(field)
  if (value === undefined || !isSecretValue(entry, fields, field)) return false
  return entry.kind !== 'secret' || classify(entry, field, value) !== 'configuration'
}

function classify({ kind, id }: EntryName, field: string, value: Sensitive<Json>): string {
  const name = kind === 'variable' ? id : (splitFieldPath(field).at(-1) ?? field)
  return classifyName(name, textOf(value)).kind
}

function isDocument(text: string): boolean {
  return typeof parseJsonText(text)?.value === 'object'
}
