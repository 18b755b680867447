/**
 * Decides which values may be displayed and which may be written to a shared file. When in doubt, a value is treated as
 * secret. Pure.
 */
import { formOf, isSecretField } from '../airflow/connection-types.ts'
import {
  classifyName,
  findSecrets,
  hasUuidInUrl,
  isKeyAsLogin,
  isPlainValue,
  isSecretHost,
} from '../airflow/detect/index.ts'
import { canonicalJson, type Json, type Sensitive } from '../base/sensitive/index.ts'
import { splitFieldPath } from './field-path.ts'
import type { DeclaredEntry, Reference } from './hub.ts'
import { textOf } from './stored-fields.ts'

export interface FieldOfEntry extends Pick<DeclaredEntry, 'kind' | 'id'> {
  /** The type of a connection, or `''` if it is not known. */
  readonly type: string
  readonly field: string
  /** Undefined if plenum.yaml does not declare the field. */
  readonly source?: Reference | undefined
}

/**
 * Checks whether a value may be displayed. True for literals from plenum.yaml and for a connection's non-secret
 * settings.
 */
export function isShowable(subject: FieldOfEntry, value: Sensitive<Json>): boolean {
  const { source, field } = subject
  if (source?.kind === 'literal' && canonicalJson(source.value) === canonicalJson(value.reveal())) return true
  if (source !== undefined && source.kind !== 'literal' && !['host', 'port', 'schema'].includes(field)) return false
  if (field === 'login' && isKeyAsLogin(subject.type, textOf(value).reveal())) return false
  return isSetting(subject, value) && !isSecretValue(subject, value)
}

/** Checks whether a value may be written to plenum.yaml or another file that git tracks. */
export function isPublishable(subject: FieldOfEntry, value: Sensitive<Json>): boolean {
  return isPlainValue(value.reveal()) && isConfiguration(subject, value)
}

/** Guesses from its field, its declaration and its form whether a value is no secret. */
export function isConfiguration(subject: FieldOfEntry, value: Sensitive<Json>): boolean {
  if (isSecretValue(subject, value)) return false
  if (subject.source?.kind === 'literal' || isSetting(subject, value)) return true
  return classifyName(classificationName(subject), textOf(value)).kind === 'configuration'
}

/** Checks whether a value is a secret that should differ between environments. */
export function mustDiffer(subject: FieldOfEntry, value: Sensitive<Json>): boolean {
  const source = subject.source?.kind
  if (source === 'literal' || ['', 'null'].includes(textOf(value).reveal())) return false
  return source === 'generate' || source === 'prompt' || isSecretValue(subject, value)
}

function isSecretValue(subject: FieldOfEntry, value: Sensitive<Json>): boolean {
  const { kind, type, field } = subject
  const clear = value.reveal()
  if (kind === 'secret') return true
  if (typeof clear === 'boolean') return false
  if (kind === 'connection' && isSecretField(type, splitFieldPath(field))) return true
  if (field === 'host' && typeof clear === 'string') return isSecretHost(clear)
  if (kind === 'connection' && typeof clear === 'string' && hasUuidInUrl(clear)) return true
  return findSecrets(classificationName(subject), clear).length > 0
}

function isSetting({ kind, type, field }: FieldOfEntry, value: Sensitive<Json>): boolean {
  if (kind !== 'connection') return false
  const [, key] = splitFieldPath(field)
  return (
    key === undefined ||
    ['boolean', 'number'].includes(typeof value.reveal()) ||
    formOf(type).extra.some((one) => one.name === key && one.kind !== 'object')
  )
}

/**
 * Returns the name to check when guessing whether a value is secret. For a variable, this is its id. For other entries,
 * it is the field's last key, such as `token` in `extra.token`.
 */
function classificationName({ kind, id, field }: FieldOfEntry): string {
  return kind === 'variable' ? id : (splitFieldPath(field).at(-1) ?? field)
}
