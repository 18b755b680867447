/** Decides which fields are secrets. Plenum never reverts a secret to an earlier value automatically. Pure. */
import { isSecretField, isSensitiveName, parseJsonText } from '../../airflow/index.ts'
import { classifyName, isSecretHost } from '../../airflow/detect/index.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import { splitFieldPath } from '../../hub/field-path.ts'
import type { DeclaredEntry } from '../../hub/hub.ts'
import { LOGIN_SETTINGS } from '../../hub/rotation-admins.ts'
import { textOf } from '../../hub/stored-fields.ts'
import { storedEnvName } from '../../hub/env-var-entry.ts'

export interface EntryName extends Pick<DeclaredEntry, 'kind' | 'id'> {
  readonly project?: string | undefined
}

export type Fields = ReadonlyMap<string, Sensitive<Json>>

/**
 * Returns whether a field is a secret. `fields` must contain all fields of one version, because the connection type
 * determines which keys of `extra` are secret.
 */
export function isSecretValue(entry: EntryName, fields: Fields, field: string): boolean {
  const value = fields.get(field)
  if (value === undefined) return false
  const isLogin = fields.has('login') && (fields.has('password') || fields.has('private_key_content'))
  if (entry.kind === 'secret' && !(isLogin && LOGIN_SETTINGS.includes(field))) return true
  const verdict = classify(entry, field, value)
  if (entry.kind === 'variable') {
    if (isSensitiveName(entry.id)) return verdict !== 'configuration'
    // A JSON document of settings never counts as a secret, even if one of its values is secret. Users may legitimately
    // revert such a document.
    const clear = value.reveal()
    return verdict === 'secret' && typeof clear === 'string' && !isDocument(clear)
  }
  const keys = splitFieldPath(field)
  const type = fields.get('conn_type')?.reveal()
  const isByName = isSecretField(typeof type === 'string' ? type : '', keys)
  if (keys.length === 1) return isByName || (field === 'host' && isSecretHost(textOf(value).reveal()))
  return isByName ? verdict !== 'configuration' : verdict === 'secret'
}

/**
 * Returns the fields to revoke when a user revokes a single entry. These are the entry's secret fields. If no field
 * looks like a secret, falls back to a variable's `value` or a connection's `host`.
 */
export function revocableFields(entry: EntryName, fields: Fields): string[] {
  const secrets = [...fields.keys()].filter((field) => isSecretValue(entry, fields, field))
  return secrets.length > 0 ? secrets : [entry.kind === 'variable' ? 'value' : 'host'].filter((one) => fields.has(one))
}

/**
 * Checks whether finding this field's value in another entry would mean that the same secret was reused. False for
 * fields that often match by chance, such as a service secret's `user` or `region`.
 */
export function isDistinctive(entry: EntryName, fields: Fields, field: string): boolean {
  const value = fields.get(field)
  if (value === undefined || !isSecretValue(entry, fields, field)) return false
  return entry.kind !== 'secret' || classify(entry, field, value) !== 'configuration'
}

export const fieldAddress = ({ kind, id }: EntryName, field: string): string => `${kind}:${id}#${field}`

/** Returns whether a field must not have a value that was revoked under the name `of`. The web UI uses this too. */
export function isBarred(entry: EntryName, fields: Fields, field: string, of: string): boolean {
  if (of === fieldAddress(entry, field) || isDistinctive(entry, fields, field)) return true
  // A service secret's `user` or `region` is recorded too, and rightly stays the same.
  return entry.kind !== 'secret' && of === `${entry.kind}:${entry.id}` && revocableFields(entry, fields).includes(field)
}

function classify({ kind, id }: EntryName, field: string, value: Sensitive<Json>): string {
  const name = kind === 'variable' ? id : (storedEnvName({ kind, id }) ?? splitFieldPath(field).at(-1) ?? field)
  return classifyName(name, textOf(value)).kind
}

function isDocument(text: string): boolean {
  return typeof parseJsonText(text)?.value === 'object'
}
