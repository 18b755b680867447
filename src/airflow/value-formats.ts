/**
 * Checks values whose format is known: key files, PEM, the Fernet key and `conn_type`. It accepts whatever Airflow 2.11
 * and 3.3 and their providers accept. Pure.
 *
 * Invariant: no text repeats any part of a value.
 */
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { isFalsy, isJsonObject, type JsonObject, normalizeConnType, parseJsonText } from './connection.ts'
import { hasHook } from './connection-types.ts'
import { type PemDamage, pemDamage } from './pem.ts'
import type { ReadConnection } from './reading.ts'

export interface FormatProblem {
  /** The keys that lead to the field: `['extra', 'keyfile_dict']`. */
  readonly keys: readonly string[]
  /** `error`: the value cannot work. `warning`: that depends on the program that reads it. */
  readonly severity: 'error' | 'warning'
  /** Follows the name of the field. */
  readonly text: string
  readonly hint: string
}

type Problem = Omit<FormatProblem, 'keys'>

const WHOLE_FILE = 'store the whole file, unchanged: with `plenum set --from-file`, or { file: PATH } in plenum.yaml'

const PEM_TEXTS: Readonly<Record<PemDamage, string>> = {
  'cut-off': 'is PEM that is cut off: a BEGIN or END line is missing',
  escaped: String.raw`is PEM with \n in place of its line breaks`,
  joined: 'is PEM whose BEGIN and END markers are not on lines of their own',
  content: 'is PEM whose content is incomplete or damaged',
}

/** How the reader of a field treats a kind of damage, where that is known. */
type PemReader = Partial<Record<PemDamage, Problem['severity'] | 'accepted'>>
/** paramiko and OpenSSH. */
const SSH: PemReader = { escaped: 'error', joined: 'error' }
/** Python's `cryptography`, which ignores whitespace. */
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

/** For a field of which only the value tells the format. */
export function valueProblems(keys: readonly string[], value: Sensitive<Json>): FormatProblem[] {
  return problemsIn(keys, value.reveal())
}

/** `[core] fernet_key`: one key, or several with commas between them. */
export function fernetKeyProblems(keys: readonly string[], value: Sensitive<Json>): FormatProblem[] {
  const text = value.reveal()
  const hint = 'a Fernet key is 32 bytes in base64 (44 characters): `openssl rand -base64 32` makes one'
  if (text === '') return at(keys, { severity: 'warning', text: 'is empty, so Airflow encrypts nothing', hint })
  const parts = typeof text === 'string' ? text.split(',') : ['']
  const bad = parts.findIndex((part) => fernetKeyIn(part) === undefined)
  if (bad === -1) return []
  const which = parts.length === 1 ? '' : ` (key ${bad + 1} of ${parts.length})`
  return at(keys, { severity: 'error', text: `is not a valid Fernet key${which}`, hint })
}

/** Whether `after` lacks a key that Airflow could have encrypted with while it had `before`. */
export function dropsFernetKey(before: Sensitive<string>, after: Sensitive<string>): boolean {
  const kept = after.reveal().split(',').map(fernetKeyIn)
  const old = before.reveal().split(',').map(fernetKeyIn)
  return old.some((key) => key !== undefined && !kept.includes(key))
}

/** Python's decoder takes both base64 alphabets, skips other characters, and stops at the padding. */
function fernetKeyIn(text: string): string | undefined {
  const key = /^[\w+/-]{43}=/.exec(text.replaceAll(/[^\w+/=-]/g, ''))?.[0]
  return key && atob(key.replaceAll('-', '+').replaceAll('_', '/'))
}

/** Airflow looks the hook up by the exact text. A custom provider may have capitals, so only known types count. */
function typeProblem(type: string): Problem | undefined {
  const known = normalizeConnType(type.toLowerCase())
  if (type === type.toLowerCase() || !hasHook(known)) return undefined
  return { severity: 'error', text: 'has capital letters, so Airflow finds no hook for it', hint: `write ${known}` }
}

function extraProblems(type: string, key: string, value: Json): FormatProblem[] {
  const keys = ['extra', key]
  // Before Airflow 2.3 the forms wrote their keys with this prefix, and many hooks still read it.
  const name = key.replace(/^extra__.+?__/, '')
  if (isFalsy(value)) return []
  if (name === 'keyfile_dict' || name === 'service_account_json') return keyFileProblems(keys, value)
  if (typeof value !== 'string') return problemsIn(keys, value)
  // This one is a path or the content of the file.
  if (name === 'credential_config_file' && value.trimStart().startsWith('{') && parseJsonText(value) === undefined)
    return at(keys, NOT_JSON)
  if (name === 'key_json' && type === 'azure') return at(keys, parseJsonText(value) === undefined ? NOT_JSON : AS_TEXT)
  const reader = PEM_READERS.get(`${type} ${name}`)
  return reader === undefined ? problemsIn(keys, value) : at(keys, pemProblem(value, reader))
}

const NOT_JSON: Problem = {
  severity: 'error',
  text: 'is not a JSON object: the key file is cut off or was changed',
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
  // Only a warning, because gcloud also takes the credentials of a user from this field.
  if (typeof file['private_key'] !== 'string')
    return at(keys, { severity: 'warning', text: 'is a key file without a private_key', hint: WHOLE_FILE })
  return privateKeyProblems(keys, file)
}

/** Google's hook turns `\n` into line breaks itself. */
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
  // Other JSON is left alone: a text may also be a template, or a dict of Python.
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
