/** Finds the secrets in an entry, so that a change to one of its settings does not count as replacing them. */
import { isKeyAsLogin, isSecretHost, isSecretName } from '../../airflow/detect/index.ts'
import { groupBy } from '../../base/collections/groups.ts'
import { fingerprint, sensitive } from '../../base/sensitive/index.ts'
import { fieldsOf, splitFieldPath, textOf } from '../../hub/index.ts'
import { readSecret, type SecretData } from '../../vault/index.ts'
import type { Value } from '../entries/content.ts'
import type { Entry } from '../entries/entry.ts'
import type { Session } from '../entries/find.ts'
import { looksLikeConfiguration, mayShow, typeOf } from '../entries/secrecy.ts'
import { isDistinctive } from '../replaced/secrets.ts'
import { hasParts, innerSecrets, WEBHOOK } from './inner-secrets.ts'

export interface FieldSecret {
  readonly field: string
  readonly value: Value
  /** The secret is only a part of the field's value. */
  readonly isInner?: true
}

const DIGEST_LENGTH = 16

const isEmpty = (text: string): boolean => ['', 'null'].includes(text)

export function secretsIn(entry: Entry, data: SecretData): FieldSecret[] {
  const { kind, id, declared } = entry
  const fields = fieldsOf(entry, data)
  const type = typeOf(entry, fields)
  const host = textOf(fields.get('host') ?? sensitive('')).reveal()
  return [...fields].flatMap(([field, value]): FieldSecret[] => {
    const text = textOf(value).reveal()
    if (isEmpty(text) || field === 'description') return []
    // Airflow decrypts with every key in the list, so an old one that stays in it is still in use.
    if (declared?.isFernetKey === true && field === 'value')
      return [...new Set([text, ...text.split(',')])].map((key) => ({ field, value: sensitive(key) }))
    const name = kind === 'variable' ? id : (splitFieldPath(field).at(-1) ?? field)
    const inside = innerSecrets(name, text)
    if (inside.length > 0) return inside.map((one) => ({ field, value: sensitive(one), isInner: true }))
    // Airflow keeps a URI's path in `schema`.
    const url = field === 'schema' && /^https?$/.test(type) ? `${host}/${text}` : text
    const isSecret =
      isDistinctive(entry, fields, field) ||
      declared?.fields.get(field)?.kind === 'generate' ||
      (kind !== 'secret' &&
        !looksLikeConfiguration(entry, type, field, value) &&
        !mayShow(entry, type, field, value)) ||
      (field === 'login' && isKeyAsLogin(type, text)) ||
      (isSecretName(name) && hasParts(text)) ||
      WEBHOOK.test(url) ||
      (url !== text && isSecretHost(url))
    return isSecret ? [{ field, value }] : []
  })
}

/** A deleted version has no secrets. */
export async function readSecretsAt(session: Session, entry: Entry, version: number): Promise<FieldSecret[]> {
  const { client, mount, signal } = session
  const read = await readSecret(client, mount, entry.path, { version, exactNumbers: true, signal })
  return read.kind === 'found' ? secretsIn(entry, read.data) : []
}

/** Short, so that the digests of 10,000 entries fit in one record. Ignores the quotes and spaces that pasting adds. */
export function digestOf({ value }: FieldSecret, key: string): string {
  const text = textOf(value).map((clear) => clear.trim().replace(/^(["'])(.*)\1$/s, '$2'))
  return fingerprint(text, sensitive(Buffer.from(key, 'base64'))).slice(0, DIGEST_LENGTH)
}

/** Returns the digest, then `=` or for an inner secret `+`, then the field. */
export function traceOf(secret: FieldSecret, key: string): string {
  return `${digestOf(secret, key)}${secret.isInner ? '+' : '='}${secret.field}`
}

export const digestIn = (trace: string): string => trace.slice(0, DIGEST_LENGTH)
export const fieldIn = (trace: string): string => trace.slice(DIGEST_LENGTH + 1)

/** Returns the traced fields that are now empty, or have fewer secrets inside. Removing a secret does not end it. */
export function droppedFields(traces: readonly string[], entry: Entry, data: SecretData): string[] {
  const fields = fieldsOf(entry, data)
  const inner = secretsIn(entry, data).filter(({ isInner }) => isInner)
  return [...groupBy(traces, fieldIn)].flatMap(([field, traced]) => {
    const before = traced.filter((one) => one[DIGEST_LENGTH] === '+').length
    const isGone = isEmpty(textOf(fields.get(field) ?? sensitive('')).reveal())
    return field !== '' && (isGone || inner.filter((one) => one.field === field).length < before) ? field : []
  })
}

/** Returns the traced fields that had or have parts. Which part is the secret is a guess, so no edit shows that it is gone. */
export function structuredFields(traces: readonly string[], entry: Entry, data: SecretData): string[] {
  const fields = fieldsOf(entry, data)
  return [...groupBy(traces, fieldIn)].flatMap(([field, traced]) => {
    const value = fields.get(field)
    if (value === undefined) return []
    return traced.some((one) => one[DIGEST_LENGTH] === '+') || hasParts(textOf(value).reveal()) ? field : []
  })
}
