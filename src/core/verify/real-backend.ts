/**
 * Repeats Plenum's lookups in a real Airflow installation and compares the results. This module builds the input for
 * the Python program (`real-backend-program.ts`) and parses its output. The caller starts Python.
 *
 * Airflow builds the secrets backend from its own configuration. The lookups therefore also test Airflow's settings,
 * the command that reads the kwargs file, the network path to Vault, and the login.
 */
import { type AirflowSettings, environmentName } from '../../airflow/index.ts'
import { withInlineKwargs } from '../../airflow/settings.ts'
import { type FingerprintKey, fingerprint, type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { differingFields } from './digest.ts'
import type { Lookup, LookupFinding } from './findings.ts'
import { ANSWER_MARK } from './real-backend-program.ts'
import { parseRecord } from '../../base/json/record.ts'

export type RealOutcome =
  | { readonly kind: 'found'; readonly digests: Readonly<Record<string, string>> }
  | { readonly kind: 'missing' }
  /** The lookup raised an exception. `error` is its class, which Airflow would log before reporting "isn't defined". */
  | { readonly kind: 'raised'; readonly error: string }

export type RealAnswer =
  | {
      readonly kind: 'answers'
      readonly airflow: string
      readonly provider: string
      readonly asked: AirflowBackendInfo
      readonly outcomes: ReadonlyMap<string, RealOutcome>
    }
  /** The backend could not be created. `kwargsFrom` is the setting that contains its keyword arguments. */
  | { readonly kind: 'broken'; readonly reason: string; readonly kwargsFrom: string | undefined }

/** The secrets backend that Airflow uses, and the settings that affect how it connects to Vault. */
export interface AirflowBackendInfo {
  /** The backend's class, such as `airflow.providers.hashicorp.secrets.vault.VaultBackend`. */
  readonly backend: string
  readonly isVault: boolean
  /**
   * Where the backend and its keyword arguments are configured, such as `AIRFLOW__SECRETS__BACKEND` or `[secrets]
   * backend in …/airflow.cfg`.
   */
  readonly backendFrom: string | undefined
  readonly kwargsFrom: string | undefined
  /** The names of the keyword arguments that differ from those written by Plenum. */
  readonly differing: readonly string[]
  /** The Vault host that Airflow connects to. */
  readonly host: string
  /** The environment variable that routes requests for this host through a proxy, if any. */
  readonly proxy: string | undefined
  /**
   * Environment variables, such as `VAULT_CACERT`, that the backend uses because the corresponding keyword argument is
   * not set.
   */
  readonly variables: readonly string[]
  /**
   * Settings such as `fernet_key_secret` that refer to a missing secret. Airflow uses the option's default value
   * instead.
   */
  readonly lostOptions: readonly string[]
}

export interface RealFinding extends Lookup {
  /** How the real backend's result differs from Plenum's. Undefined if they match. */
  readonly difference: string | undefined
}

export interface RealBackendRequest {
  readonly lookups: readonly Lookup[]
  readonly key: FingerprintKey
  /** The settings to use if Airflow has no secrets backend configured. */
  readonly settings: AirflowSettings
  /** The backend's keyword arguments as written by Plenum. Empty if they are unknown. */
  readonly kwargs: Sensitive<Readonly<Record<string, Json>>>
  /** If true, the backend is created with `kwargs`, and any backend kwargs in `settings` are ignored. */
  readonly replacesKwargs?: boolean
  /** A token that the backend receives when it opens the file at `path`. The token is never written to disk. */
  readonly token?: { readonly path: string; readonly jwt: Sensitive<string> } | undefined
}

/**
 * Builds the Python program's standard input. The result contains the digest key, so never write it to a file or pass
 * it as an argument.
 */
export function realBackendInput({
  lookups,
  key,
  settings,
  kwargs,
  replacesKwargs,
  token,
}: RealBackendRequest): string {
  const given = replacesKwargs === true ? withInlineKwargs(settings, kwargs.reveal()) : settings
  const digests = Object.entries(kwargs.reveal()).map(([name, value]) => [name, fingerprint(sensitive(value), key)])
  return JSON.stringify({
    key: key.reveal().toString('hex'),
    lookups: lookups.map(({ kind, id }) => ({ kind, id })),
    settings: Object.fromEntries(given.settings.map((setting) => [environmentName(setting), setting.value])),
    kwargs: Object.fromEntries(digests),
    ...(token && { token: { path: token.path, jwt: token.jwt.reveal() } }),
  })
}

export function parseRealAnswer(stdout: string): RealAnswer {
  let versions: { readonly airflow: string; readonly provider: string } | undefined
  let asked: AirflowBackendInfo | undefined
  const outcomes = new Map<string, RealOutcome>()
  for (const line of stdout.split('\n')) {
    const record = line.startsWith(ANSWER_MARK) ? parseRecord(line.slice(ANSWER_MARK.length)) : undefined
    if (record === undefined) continue
    if (record['kind'] === 'broken')
      return { kind: 'broken', reason: String(record['reason']), kwargsFrom: textOf(record['kwargsFrom']) }
    if (record['kind'] === 'versions')
      versions = { airflow: String(record['airflow']), provider: String(record['provider']) }
    if (record['kind'] === 'asked') asked = parseBackendInfo(record)
    const outcome = outcomeOf(record)
    if (outcome !== undefined) outcomes.set(keyOf({ kind: String(record['kind']), id: String(record['id']) }), outcome)
  }
  return versions === undefined || asked === undefined
    ? { kind: 'broken', reason: 'Python exited without returning a result', kwargsFrom: undefined }
    : { kind: 'answers', ...versions, asked, outcomes }
}

function parseBackendInfo(record: Readonly<Record<string, unknown>>): AirflowBackendInfo {
  return {
    backend: String(record['backend']),
    isVault: record['isVault'] === true,
    backendFrom: textOf(record['backendFrom']),
    kwargsFrom: textOf(record['kwargsFrom']),
    differing: textsOf(record['differing']),
    host: String(record['host']),
    proxy: textOf(record['proxy']),
    variables: textsOf(record['variables']),
    lostOptions: textsOf(record['lostOptions']),
  }
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined
}

function textsOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.map(String) : []
}

/** Compares Plenum's own lookups with the results from the real backend. Pure. */
export function compareReal(
  lookups: readonly LookupFinding[],
  outcomes: ReadonlyMap<string, RealOutcome>,
): RealFinding[] {
  return lookups.map(({ outcome, ...lookup }) => ({
    ...lookup,
    difference: differenceOf(outcome, outcomes.get(keyOf(lookup))),
  }))
}

function differenceOf(ours: LookupFinding['outcome'], real: RealOutcome | undefined): string | undefined {
  if (real === undefined) return 'returned no result'
  if (ours.kind !== 'resolved') return real.kind === 'found' ? 'found a value, but Plenum did not' : undefined
  if (real.kind === 'missing') return 'found nothing'
  if (real.kind === 'raised') return `raised ${real.error}`
  const different = differingFields(ours.digests, real.digests)
  return different.length === 0 ? undefined : `returned a different value for ${different.join(', ')}`
}

const ASKED_KINDS: ReadonlySet<string> = new Set<Lookup['kind']>(['connection', 'variable', 'option'])

function outcomeOf(record: Readonly<Record<string, unknown>>): RealOutcome | undefined {
  if (!ASKED_KINDS.has(String(record['kind']))) return undefined
  const { error, digests } = record
  if (typeof error === 'string') return { kind: 'raised', error }
  if (typeof digests !== 'object' || digests === null) return { kind: 'missing' }
  return {
    kind: 'found',
    digests: Object.fromEntries(Object.entries(digests).map(([field, digest]) => [field, String(digest)])),
  }
}

function keyOf({ kind, id }: { readonly kind: string; readonly id: string }): string {
  return `${kind}:${id}`
}
