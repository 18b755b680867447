/**
 * Decides what a changed file means to its client. Layout, comments and optional settings do not count. Pure.
 *
 * Invariant: a finding names settings that Plenum knows, and never quotes the file.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { certificatesIn } from '../../airflow/ca-text.ts'
import { BACKEND_VARIABLE } from '../../airflow/settings.ts'
import { shellWords } from '../../airflow/shell-words.ts'
import { parseRecord } from '../../base/json/record.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { isServiceFile } from '../../vault/service-folder.ts'
import { parseAgentFile } from './agent-file.ts'
import type { ClientFile } from './client-file.ts'
import { isIntactProgram } from './package-files.ts'

export type FileFinding =
  /** `text` continues a sentence that starts with the file's name. */
  | { readonly kind: 'problem' | 'warning'; readonly text: string }
  /** Not the current secret ID or CA. Only Vault can tell whether it works. */
  | { readonly kind: 'secret-id'; readonly secretId: Sensitive<string> }
  | { readonly kind: 'ca'; readonly pem: string }

export interface Surroundings {
  /** The known addresses of an external Vault. Empty for the embedded server. */
  readonly addresses: readonly string[]
  readonly airflowAddress: string | undefined
  /** Whether the folder may be a copy, whose clients use the original on another machine. */
  readonly mayBeCopy: boolean
  readonly realPath: (path: string) => string
  readonly now: number
}

type Fields = Readonly<Record<string, unknown>>

const problem = (text: string): FileFinding[] => [{ kind: 'problem', text }]
const warning = (text: string): FileFinding[] => [{ kind: 'warning', text }]
const wrong = (name: string): FileFinding[] => problem(`has a wrong or missing ${name}`)
const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)

export function meaningOfChange(file: ClientFile, text: Sensitive<string>, around: Surroundings): FileFinding[] {
  const [wanted, found] = [file.text?.reveal() ?? '', text.reveal()]
  switch (file.format ?? 'text') {
    case 'kwargs':
      return compareKwargs(wanted, found, around)
    case 'settings':
      return compareSettings(wanted, found, around)
    case 'service':
      return compareService(parseRecord(wanted) ?? {}, parseRecord(found) ?? {}, around)
    case 'agent':
      return parseAgentFile(found) === undefined
        ? problem('is damaged')
        : compareFields(AGENT_FIELDS, parseRecord(wanted) ?? {}, parseRecord(found) ?? {}, around)
    case 'ca':
      if (certificatesIn(found) === undefined) return problem('contains no certificate')
      return found.includes(wanted.trim()) ? [] : [{ kind: 'ca', pem: found }]
    case 'certificate':
      return isUsablePair(found, around.now) ? [] : problem('does not contain a valid certificate and its key')
    case 'program':
      return isIntactProgram(found) ? warning('is outdated') : problem('is damaged')
    case 'exact':
      return problem('is outdated')
    case 'text':
      return warning('is outdated')
  }
}

/** The defaults of the provider's VaultBackend. */
const DEFAULT_KWARGS = {
  mount_point: 'secret',
  kv_engine_version: 2,
  connections_path: 'connections',
  variables_path: 'variables',
}

function compareKwargs(wantedText: string, foundText: string, around: Surroundings): FileFinding[] {
  if (parseRecord(foundText) === undefined) return problem('does not contain valid JSON')
  const [wanted = {}, found = {}] = [wantedText, foundText].map((text): Fields => {
    const given = parseRecord(text)
    return { ...DEFAULT_KWARGS, auth_mount_point: given?.['auth_type'], ...given }
  })
  const optional = [
    'session',
    'proxies',
    'use_team_secrets_path',
    ...(wanted['config_path'] === null ? ['config_path'] : []),
  ]
  const known = new Set([...Object.keys(wanted), 'namespace', 'verify', 'cert', ...optional])
  const required = [...known].filter((name) => !optional.includes(name))
  return [
    ...compareFields(required, wanted, found, around),
    ...(Object.keys(found).every((name) => known.has(name)) ? [] : warning('has arguments that Plenum did not write')),
  ]
}

const VAULT_FIELDS = ['addresses', 'namespace', 'authority', 'mount']
const AGENT_FIELDS = [...VAULT_FIELDS, 'role', 'port', 'certificate', 'platform']

function compareService(wanted: Fields, found: Fields, around: Surroundings): FileFinding[] {
  if (!isServiceFile(found)) return problem('is damaged')
  // After plenum.yaml changes, `plenum run` and `plenum env` update the lists before they use them.
  const isCurrent = found['stamp'] === wanted['stamp'] && wanted['stamp'] !== 'unknown'
  return compareFields(
    [...VAULT_FIELDS, 'path', ...(isCurrent ? ['secrets', 'binary', 'envVars'] : [])],
    wanted,
    found,
    around,
  )
}

function compareFields(names: readonly string[], wanted: Fields, found: Fields, around: Surroundings): FileFinding[] {
  return names.flatMap((name) =>
    isSame(wanted[name], found[name]) ? [] : compareField(name, wanted[name], found[name], around),
  )
}

function compareField(name: string, wanted: unknown, found: unknown, around: Surroundings): FileFinding[] {
  if (name === 'secret_id' && typeof found === 'string' && found !== '')
    return [{ kind: 'secret-id', secretId: sensitive(found) }]
  if (name === 'url' || name === 'addresses') return compareAddresses(wanted, found, around)
  if (!['verify', 'cert', 'authority', 'certificate'].includes(name)) return wrong(name)
  // TLS settings can come from `VAULT_*` variables, which may have been different when the file was written.
  if (typeof wanted !== 'string' || found === false) return warning(`sets ${name}, which this command does not use`)
  return typeof found === 'string' ? comparePaths(name, wanted, found, around) : wrong(name)
}

function compareAddresses(wanted: unknown, found: unknown, { addresses, airflowAddress }: Surroundings): FileFinding[] {
  const listOf = (value: unknown): string[] => [value].flat().map((one) => String(one).replace(/\/+$/, ''))
  const [first = ''] = listOf(wanted)
  if (listOf(found).includes(first)) return []
  // The wanted address may be the agent's, which no address of Vault can replace.
  const isKnown = [[first], listOf(found)].every((list) => list.some((one) => listOf(addresses).includes(one)))
  if (!isKnown) return problem(`does not point to ${first}`)
  return first === airflowAddress ? warning(`does not point to airflow_address, ${first}`) : []
}

function comparePaths(name: string, wanted: string, found: string, around: Surroundings): FileFinding[] {
  if (around.realPath(wanted) === around.realPath(found)) return []
  const isCopied = around.mayBeCopy && isSame(wanted.split('/').slice(-2), found.split('/').slice(-2))
  return (isCopied ? warning : problem)(`does not point to ${wanted} in ${name}`)
}

function compareSettings(wantedText: string, foundText: string, around: Surroundings): FileFinding[] {
  const [wanted, found] = [variablesIn(wantedText), variablesIn(foundText)]
  if (wanted === undefined || found === undefined) return problem('has an unclosed quote')
  const overrides = [...found.keys()].filter((name) => BACKEND_VARIABLE.test(name) && !wanted.has(name))
  const findings = [...wanted].flatMap(([name, value]) => {
    const given = found.get(name)
    if (given === value) return []
    // Airflow reads from Vault without these.
    if (name.startsWith('AIRFLOW__PLENUM__')) return warning(`has an outdated ${name}`)
    if (given === undefined) return wrong(name)
    if (name === 'PYTHONPATH') return comparePaths(name, value.replace(/:.*/, ''), given.replace(/:.*/, ''), around)
    if (name.endsWith('_KWARGS')) return compareKwargs(value, given, around)
    const [[, path], [program, other, ...rest]] = [shellWords(value) ?? [], shellWords(given) ?? []]
    const readsFile = path !== undefined && program === 'cat' && other !== undefined && rest.length === 0
    return readsFile ? comparePaths(name, path, other, around) : wrong(name)
  })
  // `[workers]` is left over from Airflow 3 settings, and Airflow 2 ignores it.
  const stray = overrides.flatMap((name) => (name.includes('WORKERS') ? warning : problem)(`also sets ${name}`))
  return [...findings, ...stray]
}

/** Reads the assignments of an env file with shell quoting. Returns undefined if a quote is not closed. */
function variablesIn(text: string): Map<string, string> | undefined {
  const assignments = shellWords(text.replaceAll(/^\s*#.*$/gm, ''))?.filter((word) => word.includes('='))
  const split = (word: string) => [word.slice(0, word.indexOf('=')), word.slice(word.indexOf('=') + 1)] as const
  return assignments && new Map(assignments.map(split))
}

function isUsablePair(pem: string, now: number): boolean {
  try {
    const certificate = new X509Certificate(pem)
    return Date.parse(certificate.validTo) > now && certificate.checkPrivateKey(createPrivateKey(pem))
  } catch {
    // The certificate or the key cannot be parsed.
    return false
  }
}
