/**
 * Turns schema validation errors into readable messages. If a value can have several forms, the schema reports only
 * that none of the forms matched. This module then inspects the value to find the actual problem.
 *
 * Invariant: messages never repeat a value from the file, because the value may be a secret.
 */
import type { z } from 'zod'
import type { Json } from '../base/sensitive/index.ts'
import { plaintextSecretError } from './plaintext-secret.ts'
import { explainMissing, explainUnknown } from './explain-keys.ts'
import type { Complaint, DocPath, Findings } from './messages.ts'
import { PORT_TEXT } from './port.ts'
import { isRotationRule } from './rotation-rule.ts'
import { LOGIN_SETTINGS } from './rotation-admins.ts'
import { LOGIN_SETTING, VAULT_TARGET } from './schema/schema.ts'
import { didYouMean, isMapping, readValue, type ValueContext, valueAt } from './value.ts'
import { PLATFORM_LOGIN } from './schema/platform-login-schema.ts'
import { plenum } from '../base/findings/command-line.ts'

type Issue = z.core.$ZodIssue

/** Adds a finding for each schema issue. `plain` is the data of the whole file. */
export function explainIssues(issues: readonly Issue[], plain: Json, findings: Findings): void {
  for (const issue of issues) explainIssue(issue, docPath(issue.path), plain, findings)
}

export function docPath(path: readonly PropertyKey[]): DocPath {
  return path.map((part) => (typeof part === 'symbol' ? String(part) : part))
}

function explainIssue(issue: Issue, path: DocPath, plain: Json, findings: Findings): void {
  const value = valuePlaceAt(path)
  // If a value matches no member of a union, zod's error may point to a key inside the value. Report the error for the
  // whole value instead.
  const at = value === undefined ? path : path.slice(0, value.depth)
  const raw = valueAt(plain, at)
  if (raw === undefined) {
    explainMissing(at, plain, findings)
  } else if (value !== undefined) {
    EXPLAIN_VALUE[value.place](raw, at, findings)
  } else if (issue.code === 'unrecognized_keys') {
    for (const key of issue.keys) explainUnknown(key, path, plain, findings)
  } else if (issue.code === 'invalid_union' && path.at(-1) === 'airflow_writes') {
    findings.error({ path, on: 'value' }, { code: 'hub-type', text: 'expected true, false or all' })
  } else if (issue.code === 'invalid_union' && path.length === TARGET_DEPTH) {
    explainTarget(raw, path, findings)
  } else if (issue.code === 'invalid_union' && path.length === TARGET_DEPTH + 1 && path.at(-1) === 'airflow_auth') {
    explainAirflowAuth(raw, path, plain, findings)
  } else {
    findings.error({ path, on: 'value' }, complaintOf(issue, raw, path))
  }
}

type FieldKind = 'text' | 'port' | 'secret' | 'credential'

/**
 * Finds the field that contains `path`, if that field accepts a reference such as `{ env: NAME }`. Returns the kind of
 * field and the length of the field's path, or undefined if there is no such field.
 */
function valuePlaceAt(path: DocPath): { readonly place: FieldKind; readonly depth: number } | undefined {
  const [top, , section, , field, credential] = path
  if (top === 'environments' && section === 'vault') {
    if (field === 'token') return { place: 'credential', depth: 5 }
    return credential === 'role_id' || credential === 'secret_id' ? { place: 'credential', depth: 6 } : undefined
  }
  if (top !== 'projects') return undefined
  if (section === 'secrets' && path.length > 3) return { place: 'secret', depth: 4 }
  if (section !== 'connections' || field === undefined) return undefined
  if (field === 'port') return { place: 'port', depth: 5 }
  if (field === 'uri') return { place: 'credential', depth: 5 }
  return VALUE_FIELDS.has(field) ? { place: 'text', depth: 5 } : undefined
}

const VALUE_FIELDS: ReadonlySet<string | number> = new Set(['description', 'host', 'login', 'password', 'schema'])

const EXPLAIN_VALUE: Readonly<Record<FieldKind, (raw: Json, path: DocPath, findings: Findings) => void>> = {
  text: (raw, path, findings) => explainValue(raw, path, 'text', findings),
  credential: (raw, path, findings) => explainValue(raw, path, 'credential', findings),
  port: explainPort,
  secret: explainSecret,
}

function complaintOf(issue: Issue, raw: Json, path: DocPath): Complaint {
  const key = path.at(-1)
  if (path.length === 0 && raw === null)
    return { code: 'hub-type', text: 'the file is empty', hint: `delete the file and run ${plenum('init')}` }
  if (path.length === 1 && key === 'version')
    return { code: 'hub-version', text: 'unsupported file format version', hint: 'set  version: 1' }
  if (path.length === 1 && key === 'teams')
    return { code: 'hub-teams', text: 'invalid value for teams', hint: 'set teams to "together", "moving" or "apart"' }
  if (key === 'external')
    return { code: 'hub-external', text: 'external can only be true', hint: 'set it to true, or remove the key' }
  if (raw === '' || (Array.isArray(raw) && raw.length === 0))
    return { code: 'hub-type', text: 'this value must not be empty' }
  if (issue.code === 'invalid_union') return wrongType('a string or a list of strings', raw, path)
  if (issue.code === 'too_big')
    return { code: 'hub-type', text: `this value is longer than ${issue.maximum} characters` }
  if (issue.code === 'invalid_type')
    return wrongType(EXPECTED.get(issue.expected) ?? 'a different type of value', raw, path)
  return { code: 'hub-type', text: 'invalid value' }
}

const EXPECTED: ReadonlyMap<string, string> = new Map([
  ['string', 'a string'],
  ['object', 'a mapping'],
  ['record', 'a mapping'],
  ['array', 'a list'],
  ['boolean', 'true or false'],
])

function wrongType(expected: string, raw: Json, path: DocPath): Complaint {
  return { code: 'hub-type', text: `expected ${expected}, found ${kindOf(raw)}`, hint: typeHint(expected, raw, path) }
}

function typeHint(expected: string, raw: Json, path: DocPath): string | undefined {
  if (raw === null) return 'add a value after the colon, or remove the line'
  if (path.length === 2 && path[0] === 'projects' && typeof raw === 'string')
    return 'to declare the project in its own file, write  { file: projects/trading.yaml }'
  if (expected.startsWith('a string') && (typeof raw === 'number' || typeof raw === 'boolean'))
    return 'put the value in quotes'
  return path.at(-1) === 'env_files' && typeof raw === 'string' ? 'use a list, for example [.env]' : undefined
}

function kindOf(raw: Json): string {
  if (raw === null) return 'nothing'
  if (Array.isArray(raw)) return 'a list'
  if (typeof raw === 'boolean') return 'a boolean'
  return typeof raw === 'object' ? 'a mapping' : typeof raw === 'number' ? 'a number' : 'a string'
}

/** The number of keys in the path `environments.<name>.vault`. */
const TARGET_DEPTH = 3

/** Reports errors in an environment's `vault` value, which can be a string or a mapping. */
function explainTarget(raw: Json, path: DocPath, findings: Findings): void {
  if (isMapping(raw)) {
    // `explainIssue` looks up values from the root of the file, so build a root that contains only this environment's
    // `vault` value.
    const plain = path.reduceRight<Json>((inner, part) => ({ [String(part)]: inner }), raw)
    for (const issue of VAULT_TARGET.safeParse(raw).error?.issues ?? []) {
      explainIssue(issue, [...path, ...docPath(issue.path)], plain, findings)
    }
    return
  }
  const text = 'expected "embedded" or a mapping with a Vault address'
  const hint = 'for example  vault: { address: https://vault.example.com:8200 }'
  findings.error({ path, on: 'value' }, { code: 'hub-type', text, hint })
}

function explainAirflowAuth(raw: Json, path: DocPath, plain: Json, findings: Findings): void {
  if (!isMapping(raw)) {
    const text = 'expected "external" or a mapping with kubernetes or jwt'
    const hint = 'to keep a login of any other kind, write  airflow_auth: external'
    return findings.error({ path, on: 'value' }, { code: 'hub-type', text, hint })
  }
  for (const issue of PLATFORM_LOGIN.safeParse(raw).error?.issues ?? [])
    explainIssue(issue, [...path, ...docPath(issue.path)], plain, findings)
}

function explainPort(raw: Json, path: DocPath, findings: Findings): void {
  if (isMapping(raw)) return explainValue(raw, path, 'port', findings)
  findings.error({ path, on: 'value' }, { code: 'hub-port', text: `invalid port: expected ${PORT_TEXT}` })
}

function explainSecret(raw: Json, path: DocPath, findings: Findings): void {
  if (!isMapping(raw)) {
    const text = `expected a mapping of the secret's fields, found ${kindOf(raw)}`
    return findings.error(
      { path, on: 'value' },
      { code: 'hub-type', text, hint: 'for example  api_keys: { binance: { env: BINANCE_API_KEY } }' },
    )
  }
  if (raw['external'] === true) return findings.error({ path, on: 'key' }, EXTERNAL_WITH_FIELDS)
  for (const [field, value] of Object.entries(raw)) {
    const keyword = value === true ? 'external' : isRotationRule(value) ? 'rotate' : undefined
    if (field === 'rotate' && keyword === field) continue
    if ('login' in raw && LOGIN_SETTINGS.includes(field) && LOGIN_SETTING.safeParse(value).success) continue
    const hint = keyword === undefined ? undefined : didYouMean(field, [keyword])
    if (hint === undefined) explainValue(value, [...path, field], 'text', findings)
    else findings.errorAtKey([...path, field], { code: 'hub-unknown-key', text: 'unknown key', hint })
  }
}

/**
 * Reports an invalid value in a field that expects a reference such as `{ env: NAME }`. Some of these fields also
 * accept a plain string.
 */
function explainValue(raw: Json, path: DocPath, place: ValueContext, findings: Findings): void {
  const reading = readValue(raw, place, '')
  const isSecret = path.at(-1) === 'password' || path[2] === 'secrets'
  if (reading.kind === 'wrong') {
    findings.error({ path: [...path, ...reading.below], on: 'value' }, reading.complaint)
  } else if (reading.kind === 'literal' && raw !== null && isSecret) {
    findings.error({ path, on: 'value' }, plaintextSecretError(path))
  } else if (reading.kind !== 'reference') {
    const written = reading.kind === 'literal' ? reading.value : raw
    findings.error(
      { path, on: 'value' },
      wrongType(isSecret ? 'a reference' : 'a string or a reference', written, path),
    )
  }
}

/** The error for an external entry that declares fields. Also used by `rules/connections.ts`. */
export const EXTERNAL_WITH_FIELDS: Complaint = {
  code: 'hub-external',
  text: 'an external entry cannot declare fields, because its value is set outside plenum.yaml',
  hint: 'remove either the fields or `external: true`',
}
