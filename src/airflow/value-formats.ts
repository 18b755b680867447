/**
 * Validates values that have a known format: key files, PEM data, the Fernet key and `conn_type`. Accepts everything
 * that Airflow 2.11 and 3.3 and their providers accept. Pure.
 *
 * Invariant: messages never include any part of a secret.
 */
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { isFalsy, isJsonObject, type JsonObject, normalizeConnType, parseJsonText } from './connection.ts'
import { formOf, hasHook, type KeyLogin, withoutPrefix } from './connection-types.ts'
import { keyProblems, pemProblem, type Problem, wholeFile } from './key-problems.ts'
import { pemDamage } from './pem.ts'
import type { ReadConnection } from './reading.ts'
import { type InstalledAirflow, KEY_AUTHENTICATOR } from './snowflake.ts'
import { commandLine, plenum } from '../base/findings/command-line.ts'

export interface FormatProblem extends Problem {
  /** The key path of the field, such as `['extra', 'keyfile_dict']`. */
  readonly keys: readonly string[]
}

/** Checks each value, and whether the values fit together. */
export function connectionProblems(connection: ReadConnection, airflow?: InstalledAirflow): FormatProblem[] {
  const { connType, password, extra } = connection
  const type = typeof connType === 'string' ? connType : ''
  const { key: login } = formOf(type)
  const inExtra = Object.entries(extra?.reveal() ?? {}).flatMap(([key, value]) => {
    const keys = ['extra', key]
    if (isFalsy(value)) return []
    if (login === undefined || key !== keyOf(connection, login.field)) return extraProblems(type, key, value)
    if (login.reader === 'google') return keyFileProblems(keys, value, login)
    const passphrase = textIn(valueOf(connection, login.passphrase))
    return keyProblems(login, textIn(value), passphrase, airflow, idIn(connection)).flatMap((problem) =>
      at(keys, problem),
    )
  })
  return [
    ...at(['conn_type'], typeProblem(type)),
    ...(password === undefined ? [] : valueProblems(['password'], password)),
    ...inExtra,
    ...combinationProblems(type, connection),
  ]
}

function combinationProblems(type: string, connection: ReadConnection): FormatProblem[] {
  const { title, key, required, credentials, password } = formOf(type)
  const has = (field: string | undefined) => !isFalsy(valueOf(connection, field))
  const problems: FormatProblem[] = []
  const add = (field: string, problem: Omit<Problem, 'severity'>, severity: Problem['severity'] = 'error') =>
    problems.push({ keys: field.split('.'), severity, ...problem })
  for (const field of required.filter((one) => !has(one))) {
    // Older Slack providers also take the token from the host or from `extra`.
    const mayBeElsewhere =
      field === 'password' && (textIn(connection.host) !== '' || ['extra.token', 'extra.webhook_token'].some(has))
    const text = `is not set, but the ${title} hook needs it`
    add(
      field,
      { text, hint: missingHint(field, connection), dependsOn: ['conn_type'] },
      mayBeElsewhere ? 'warning' : 'error',
    )
  }
  const other = [key?.path, ...(key?.excludes ?? [])].find(has)
  if (key !== undefined && other !== undefined && has(key.field)) {
    const hint = `remove one, for example with ${plenum(`set ${idIn(connection)} ${other} --unset`)}`
    add(key.field, { text: `and ${other} are both set, which the hook refuses`, hint, dependsOn: [other] })
  }
  const authenticator = textIn(valueOf(connection, 'extra.authenticator'))
  if (key?.reader === 'snowflake' && [key.field, key.path].some(has) && /^(?:snowflake)?$/i.test(authenticator)) {
    const text = `is not ${KEY_AUTHENTICATOR}, so version 5 of Snowflake's driver refuses the key`
    const hint = `run \`echo ${KEY_AUTHENTICATOR} | ${commandLine(`set ${idIn(connection)} extra.authenticator --yes`)}\``
    add('extra.authenticator', { text, hint, dependsOn: [key.field, key.path ?? key.field] }, 'warning')
  }
  // The AWS hook cannot use half of an access key, and may log in with the machine's own credentials instead.
  const pairs = password === 'signing' ? credentials.map((group) => group.slice(0, 2)) : []
  const half = pairs.some((pair) => pair.every(has)) ? [] : (pairs.find((pair) => pair.some(has)) ?? [])
  for (const field of half.filter((one) => !has(one))) {
    const text = `is not set, so the hook cannot use ${half.find(has)}`
    add(field, { text, hint: missingHint(field, connection), dependsOn: pairs.flat() })
  }
  return problems
}

/** Returns the connection's ID for a suggested command, or a placeholder if a shell would not take it as it is. */
const idIn = ({ connId }: ReadConnection): string => (/^\w[\w./-]*$/.test(connId) ? connId : 'ID')

function missingHint(field: string, connection: ReadConnection): string {
  const command = `set ${idIn(connection)} ${field}`
  if (field !== 'extra.account') return `set it with ${plenum(command)}`
  const account = /^(?:https:\/\/)?(\w[\w.-]*)\.snowflakecomputing\.com\/?$/i.exec(textIn(connection.host))?.[1]
  return account === undefined
    ? `set it with ${plenum(command)}; an account that a DAG passes to the hook still takes precedence`
    : `the hook ignores host, so run \`echo ${account} | ${commandLine(`${command} --yes`)}\``
}

/** Returns the key of `extra` that holds a field. Hooks prefer the key without the legacy prefix. */
function keyOf({ extra }: ReadConnection, field: string | undefined): string | undefined {
  const keys = Object.keys(extra?.reveal() ?? {})
  return keys.find((key) => `extra.${key}` === field) ?? keys.find((key) => `extra.${withoutPrefix(key)}` === field)
}

function valueOf(connection: ReadConnection, field: string | undefined): Json {
  if (field === 'login') return connection.login ?? null
  if (field === 'password') return connection.password?.reveal() ?? null
  const key = keyOf(connection, field)
  return key === undefined ? null : (connection.extra?.reveal()[key] ?? null)
}

function textIn(value: Json | undefined): string {
  return typeof value === 'string' ? value : ''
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
  const hint =
    'generate a Fernet key with `openssl rand -base64 32 | tr +/ -_` (32 bytes in URL-safe base64, 44 characters)'
  if (text === '')
    return at(keys, { severity: 'warning', text: 'is empty, so Airflow does not encrypt anything', hint })
  const parts = typeof text === 'string' ? text.split(',') : ['']
  const bad = parts.findIndex((part) => fernetKeyIn(part) === undefined)
  if (bad === -1 && parts.some((part) => !/^[\w-]{43}=?$/.test(part.replaceAll(/\s/g, ''))))
    return at(keys, {
      severity: 'warning',
      text: 'contains characters that version 51 of the cryptography package rejects in a Fernet key',
      hint: 'replace + with - and / with _, and remove quotes and other extra characters, which leaves the key the same',
    })
  if (bad === -1 && parts.some((part) => !part.includes('=')))
    return at(keys, {
      severity: 'warning',
      text: 'lacks the final =, which the cryptography package requires before version 51',
      hint: 'add = to the end of each key, which leaves the key the same',
    })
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
 * Decodes a Fernet key that any version of cryptography accepts. Before version 51, it accepts both base64 alphabets,
 * skips other characters and stops at the padding. Since then, the padding is optional.
 */
function fernetKeyIn(text: string): string | undefined {
  const key = (/^[\w-]{43}$/.exec(text.trim()) ?? /^[\w+/-]{43}=/.exec(text.replaceAll(/[^\w+/=-]/g, '')))?.[0]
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
  const name = withoutPrefix(key)
  if (name === 'keyfile_dict' || name === 'service_account_json') return keyFileProblems(keys, value)
  if (!isJsonObject(value) && formOf(type).extra.some((one) => one.name === name && one.kind === 'object'))
    return at(keys, notObject())
  if (typeof value !== 'string') return problemsIn(keys, value)
  // `credential_config_file` can be either a path or the contents of the file.
  if (name === 'credential_config_file' && value.trimStart().startsWith('{') && parseJsonText(value) === undefined)
    return at(keys, notJson())
  return problemsIn(keys, value)
}

const notJson = (): Problem => ({
  severity: 'error',
  text: 'is not a JSON object: the key file is truncated or was modified',
  hint: wholeFile(),
})

const notObject = (): Problem => ({
  severity: 'error',
  text: 'is not a JSON object, which the hook needs',
  hint: `store valid JSON such as {"name": "value"} with ${plenum('set')}, or write a mapping in plenum.yaml`,
})

/** `login` is set if Google's hook is known to read the file. */
function keyFileProblems(keys: readonly string[], value: Json, login?: KeyLogin): FormatProblem[] {
  const file = typeof value === 'string' ? parseJsonText(value)?.value : value
  if (!isJsonObject(file)) return at(keys, notJson())
  const key = file['private_key']
  // gcloud also accepts a file with user credentials, which has no private key.
  if (typeof key !== 'string' && (login === undefined || (file['type'] ?? 'service_account') !== 'service_account'))
    return at(keys, { severity: 'warning', text: 'is a key file without a private_key', hint: wholeFile() })
  if (login === undefined) return privateKeyProblems(keys, file)
  const [problem] = key === undefined ? [] : keyProblems(login, textIn(key).replaceAll(String.raw`\n`, '\n'), '')
  const missing = ['private_key', 'client_email', 'token_uri'].filter((name) => !(name in file))
  if (problem !== undefined || missing.length === 0) return at([...keys, 'private_key'], problem)
  // An object can be filled in one key at a time.
  const partial = typeof value === 'string' ? {} : { dependsOn: [] }
  return at(keys, {
    severity: 'error',
    text: `is a key file without ${missing.join(', ')}`,
    hint: wholeFile(),
    ...partial,
  })
}

/**
 * Validates the private key in a key file. A literal `\n` is allowed, because Google's hook converts it to a line
 * break.
 */
function privateKeyProblems(keys: readonly string[], { private_key: key }: JsonObject): FormatProblem[] {
  if (typeof key !== 'string') return []
  const pem = key.replaceAll(String.raw`\n`, '\n')
  return pemDamage(pem) === 'joined' ? [] : at([...keys, 'private_key'], pemProblem(pem))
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
  if (!isKeyFile) return at(keys, pemProblem(value))
  const file = parseJsonText(value)?.value
  return isJsonObject(file) ? privateKeyProblems(keys, file) : at(keys, { ...notJson(), severity: 'warning' })
}

function at(keys: readonly string[], problem: Problem | undefined): FormatProblem[] {
  return problem === undefined ? [] : [{ keys, ...problem }]
}
