/**
 * Validates values that have a known format: key files, PEM data, the Fernet key and `conn_type`. Accepts everything
 * that Airflow 2.11 and 3.3 and their providers accept. Pure.
 *
 * Invariant: messages never include any part of a value.
 */
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { isFalsy, isJsonObject, type JsonObject, normalizeConnType, parseJsonText } from './connection.ts'
import { hasHook } from './connection-types.ts'
import { type PemDamage, pemDamage } from './pem.ts'
import type { ReadConnection } from './reading.ts'

export interface FormatProblem {
  /** The key path of the field, such as `['extra', 'keyfile_dict']`. */
  readonly keys: readonly string[]
  /** `error` if the value cannot work. `warning` if it may work, depending on the program that reads it. */
  readonly severity: 'error' | 'warning'
  /** Describes the problem. Shown directly after the field name. */
  readonly text: string
  readonly hint: string
}

type Problem = Omit<FormatProblem, 'keys'>

const WHOLE_FILE = 'store the whole file unchanged, using `plenum set --from-file` or { file: PATH } in plenum.yaml'

const PEM_TEXTS: Readonly<Record<PemDamage, string>> = {
  'cut-off': 'contains truncated PEM data: a BEGIN or END line is missing',
  escaped: String.raw`contains PEM data with a literal \n instead of line breaks`,
  joined: 'contains PEM data whose BEGIN and END markers are not on separate lines',
  content: 'contains incomplete or corrupted PEM data',
}

/**
 * Describes how one Python library reacts to each kind of damaged PEM data. A kind is omitted if the library's
 * behaviour is unknown.
 */
type PemReader = Partial<Record<PemDamage, Problem['severity'] | 'accepted'>>
/** How paramiko and OpenSSH handle damaged PEM. */
const SSH: PemReader = { escaped: 'error', joined: 'error' }
/** How Python's `cryptography` package handles damaged PEM. It ignores whitespace. */
const CRYPTOGRAPHY: PemReader = { escaped: 'error', joined: 'accepted' }

const PEM_READERS: ReadonlyMap<string, PemReader> = new Map([
  ['ssh private_key', SSH],
  ['sftp private_key', SSH],
  ['git private_key', SSH],
  ['github private_key', CRYPTOGRAPHY],
  ['salesforce private_key', CRYPTOGRAPHY],
  ['snowflake private_key_content', CRYPTOGRAPHY],
])

export function connectionProblems({ connType, password, extra }: ReadConnection): FormatProblem[] {
  const type = typeof connType === 'string' ? connType : ''
  return [
    ...at(['conn_type'], typeProblem(type)),
    ...(password === undefined ? [] : valueProblems(['password'], password)),
    ...Object.entries(extra?.reveal() ?? {}).flatMap(([key, value]) => extraProblems(type, key, value)),
  ]
}

/**
 * Validates a free-form field. If the value looks like a known format, such as PEM or a JSON key file, it is checked
 * against that format.
 */
export function valueProblems(keys: readonly string[], value: Sensitive<Json>): FormatProblem[] {
  return problemsIn(keys, value.reveal())
}

/** Validates `[core] fernet_key`, which contains one or more comma-separated keys. */
export function fernetKeyProblems(keys: readonly string[], value: Sensitive<Json>): FormatProblem[] {
  const text = value.reveal()
  const hint = 'generate a Fernet key with `openssl rand -base64 32` (32 bytes in base64, 44 characters)'
  if (text === '')
    return at(keys, { severity: 'warning', text: 'is empty, so Airflow does not encrypt anything', hint })
  const parts = typeof text === 'string' ? text.split(',') : ['']
  const bad = parts.findIndex((part) => fernetKeyIn(part) === undefined)
  if (bad === -1) return []
  const which = parts.length === 1 ? '' : ` (key ${bad + 1} of ${parts.length})`
  return at(keys, { severity: 'error', text: `is not a valid Fernet key${which}`, hint })
}

/**
 * Checks whether changing the Fernet keys from `before` to `after` removes a key. Airflow could then no longer decrypt
 * data that was encrypted with the removed key.
 */
export function dropsFernetKey(before: Sensitive<string>, after: Sensitive<string>): boolean {
  const kept = after.reveal().split(',').map(fernetKeyIn)
  const old = before.reveal().split(',').map(fernetKeyIn)
  return old.some((key) => key !== undefined && !kept.includes(key))
}

/**
 * Decodes a Fernet key the way Python does. Python accepts both base64 alphabets, skips other characters and stops at
 * the padding.
 */
function fernetKeyIn(text: string): string | undefined {
  const key = /^[\w+/-]{43}=/.exec(text.replaceAll(/[^\w+/=-]/g, ''))?.[0]
  return key && atob(key.replaceAll('-', '+').replaceAll('_', '/'))
}

/**
 * Reports a known `conn_type` that is misspelt with upper-case letters, such as `Postgres`. Airflow's hook lookup is
 * case-sensitive. Unknown types are accepted, because a custom provider may use upper case.
 */
function typeProblem(type: string): Problem | undefined {
  const known = normalizeConnType(type.toLowerCase())
  if (type === type.toLowerCase() || !hasHook(known)) return undefined
  return {
    severity: 'error',
    text: 'contains upper-case letters, so Airflow cannot find a hook for it',
    hint: `change it to ${known}`,
  }
}

function extraProblems(type: string, key: string, value: Json): FormatProblem[] {
  const keys = ['extra', key]
  // Before Airflow 2.3, connection forms added this prefix to their keys. Many hooks still read the prefixed keys.
  const name = key.replace(/^extra__.+?__/, '')
  if (isFalsy(value)) return []
  if (name === 'keyfile_dict' || name === 'service_account_json') return keyFileProblems(keys, value)
  if (typeof value !== 'string') return problemsIn(keys, value)
  // `credential_config_file` can be either a path or the contents of the file.
  if (name === 'credential_config_file' && value.trimStart().startsWith('{') && parseJsonText(value) === undefined)
    return at(keys, NOT_JSON)
  if (name === 'key_json' && type === 'azure') return at(keys, parseJsonText(value) === undefined ? NOT_JSON : AS_TEXT)
  const reader = PEM_READERS.get(`${type} ${name}`)
  return reader === undefined ? problemsIn(keys, value) : at(keys, pemProblem(value, reader))
}

const NOT_JSON: Problem = {
  severity: 'error',
  text: 'is not a JSON object: the key file is truncated or was modified',
  hint: WHOLE_FILE,
}

const AS_TEXT: Problem = {
  severity: 'warning',
  text: 'is a string, but the Azure hook needs a JSON object',
  hint: 'store it with `plenum set --as-json`',
}

function keyFileProblems(keys: readonly string[], value: Json): FormatProblem[] {
  const file = typeof value === 'string' ? parseJsonText(value)?.value : value
  if (!isJsonObject(file)) return at(keys, NOT_JSON)
  // A missing `private_key` is only a warning. gcloud also accepts a file with user credentials, which has no private
  // key.
  if (typeof file['private_key'] !== 'string')
    return at(keys, { severity: 'warning', text: 'is a key file without a private_key', hint: WHOLE_FILE })
  return privateKeyProblems(keys, file)
}

/**
 * Validates the private key in a key file. A literal `\n` is allowed, because Google's hook converts it to a line
 * break.
 */
function privateKeyProblems(keys: readonly string[], { private_key: key }: JsonObject): FormatProblem[] {
  if (typeof key !== 'string') return []
  return at([...keys, 'private_key'], pemProblem(key.replaceAll(String.raw`\n`, '\n'), CRYPTOGRAPHY))
}

function problemsIn(keys: readonly string[], value: Json): FormatProblem[] {
  if (isJsonObject(value))
    return value['type'] === 'service_account'
      ? privateKeyProblems(keys, value)
      : Object.entries(value).flatMap(([key, inner]) => problemsIn([...keys, key], inner))
  if (typeof value !== 'string') return []
  // Require valid JSON only if the value looks like a service account key file. Other JSON-like strings may be
  // templates or Python dicts.
  const isKeyFile = value.trim() === '{' || /^\s*\{\s*"type":\s*"service_account"/.test(value)
  if (!isKeyFile) return at(keys, pemProblem(value, {}))
  const file = parseJsonText(value)?.value
  return isJsonObject(file) ? privateKeyProblems(keys, file) : at(keys, { ...NOT_JSON, severity: 'warning' })
}

function pemProblem(text: string, reader: PemReader): Problem | undefined {
  const damage = pemDamage(text)
  if (damage === undefined) return undefined
  const severity = damage === 'cut-off' ? 'error' : (reader[damage] ?? 'warning')
  return severity === 'accepted' ? undefined : { severity, text: PEM_TEXTS[damage], hint: WHOLE_FILE }
}

function at(keys: readonly string[], problem: Problem | undefined): FormatProblem[] {
  return problem === undefined ? [] : [{ keys, ...problem }]
}
