/** Says what a connection's fields are used for when it logs in. Fields are dotted names. Pure. */
import { formOf, isSecretField, withoutPrefix } from './connection-types.ts'

const SIGNING =
  /(?:api|app|consumer|shared|webhook|jwt|token)secret|secret(?:access)?key|signing|sign(?:ature)?(?:key|secret)|hmac|priv(?:ate)?key|passphrase|^secret$|keyfiledict|serviceaccountjson/
/** A name such as `private_key_file` or `hmac_algorithm` only describes a secret. */
const DESCRIBES = /(?:file|path|keyid|name|region|algorithm|method|version|type)$/
const API_KEY = /(?:api|access|app|consumer)key(?:id)?$/

/**
 * Returns the fields that make up the credential and change together, the main one first. `present` lists the fields
 * that have a value.
 */
export function credentialFields(connType: string, present: readonly string[]): string[] {
  const { key, credentials, isApi } = formOf(connType)
  const stored = (field: string | undefined) => storedName(field, present) ?? []
  if (key !== undefined && (storedName(key.field, present) !== undefined || key.reader === 'google'))
    return [storedName(key.field, present) ?? key.field, stored(key.passphrase)].flat()
  const listed = credentials.find((group) => group.some((field) => present.includes(field) && isSecret(field)))
  const group = listed ?? credentials[0]
  if (group !== undefined) return group.flatMap((field) => (field.endsWith('?') ? stored(field.slice(0, -1)) : field))

  const secrets = present.filter((field) => field.startsWith('extra.') && !DESCRIBES.test(squashed(field)))
  const signing = isApi ? secrets.filter((field) => isSigningSecret(connType, field)) : []
  const apiKeys = secrets.filter((field) => API_KEY.test(squashed(field)) && !signing.includes(field))
  if (signing.length > 0) return [apiKeys.length > 0 ? apiKeys : stored('password'), signing].flat()
  if (present.includes('password')) return ['password']
  return [secrets.find((field) => isSecret(field) && !/prox(?:y|ies)/.test(field)) ?? 'password']

  function isSecret(field: string): boolean {
    return isSecretField(connType, field.split(/(?<!\\)\./))
  }
}

/**
 * Whether the field holds a secret that signs requests or unlocks a key, and is never sent. Snowflake's password counts
 * only if `present` has a key.
 */
export function isSigningSecret(connType: string, field: string, present: readonly string[] = []): boolean {
  if (isPassphrase(connType, field, present)) return true
  if (!field.startsWith('extra.')) return field === 'password' && formOf(connType).password === 'signing'
  // An OAuth client's secret is sent at login. Salesforce calls it the consumer secret.
  if (connType === 'salesforce' && field.endsWith('consumer_secret')) return false
  if (formOf(connType).isApi && /(?<!client)_secret$/i.test(field)) return true
  return field
    .split(/(?<!\\)\./)
    .map(squashed)
    .some((name) => SIGNING.test(name) && !DESCRIBES.test(name))
}

/** Whether a random string is a valid value. It is not for a key, a passphrase, or a token that a service issues. */
export function canGenerate(connType: string, field: string, present: readonly string[]): boolean {
  const { password, isApi } = formOf(connType)
  if (field !== 'password') return field.startsWith('extra.') && /(?<!key|ssl)passw(?:or)?d$/.test(squashed(field))
  if (password !== 'chosen' || isPassphrase(connType, field, present)) return false
  // With OAuth or a token login, the password field holds what the service issued.
  if (['extra.authenticator', 'extra.refresh_token'].some((one) => storedName(one, present))) return false
  return !isApi || !present.some((one) => isSigningSecret(connType, one))
}

/** Whether the name of a variable or a secret's field suggests a format that a random string does not have. */
export function namesFormat(name: string): boolean {
  return /privatekey|keyfile|serviceaccount|connectionstring|(?:url|uri|dsn|json|pem|cert|certificate|webhook)$/.test(
    squashed(name),
  )
}

/** Returns the name under which a field is stored: with or without the legacy prefix, as one value or as an object. */
export function storedName(field: string | undefined, present: readonly string[]): string | undefined {
  const names = present.map((name) => name.split(/(?<!\\)\./, 2).join('.'))
  return names.find((name) => name === field) ?? names.find((name) => withoutPrefix(name) === field)
}

function isPassphrase(connType: string, field: string, present: readonly string[]): boolean {
  const { key } = formOf(connType)
  return key?.passphrase === field && [key.field, key.path].some((one) => storedName(one, present) !== undefined)
}

function squashed(name: string): string {
  return withoutPrefix(name)
    .toLowerCase()
    .replaceAll(/[^a-z\d]/g, '')
}
