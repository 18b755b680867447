/**
 * Asks the secrets backend of a real Airflow for the same entries, and compares its answers with Plenum's own look-ups.
 * This file makes the input of the Python program (`real-backend-program.ts`) and reads its answer; the caller starts
 * Python.
 *
 * Airflow builds the backend from its own configuration. So the settings, the command that reads the kwargs file, the
 * way to Vault and the login are tested too.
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
  /** The class of the exception that Airflow would log before it says "isn't defined". */
  | { readonly kind: 'raised'; readonly error: string }

export type RealAnswer =
  | {
      readonly kind: 'answers'
      readonly airflow: string
      readonly provider: string
      readonly asked: AskedBackend
      readonly outcomes: ReadonlyMap<string, RealOutcome>
    }
  /** The backend could not be built at all. `kwargsFrom`: the setting that has its keyword arguments. */
  | { readonly kind: 'broken'; readonly reason: string; readonly kwargsFrom: string | undefined }

/** The secrets backend that an Airflow uses, and what decides how that reaches Vault. */
export interface AskedBackend {
  /** `airflow.providers.hashicorp.secrets.vault.VaultBackend` */
  readonly backend: string
  readonly isVault: boolean
  /**
   * The settings that name the backend and its keyword arguments: `AIRFLOW__SECRETS__BACKEND`, `[secrets] backend in
   * …/airflow.cfg`.
   */
  readonly backendFrom: string | undefined
  readonly kwargsFrom: string | undefined
  /** Keyword arguments that are not as Plenum wrote them. */
  readonly differing: readonly string[]
  /** Vault's host, as that Airflow has it. */
  readonly host: string
  /** The variable that sends requests for this host through a proxy. */
  readonly proxy: string | undefined
  /** Environment variables that it uses because its keyword arguments leave something open: `VAULT_CACERT`. */
  readonly variables: readonly string[]
  /** Settings that leave an option to the backend, which does not have it. Airflow then goes on with a default. */
  readonly lostOptions: readonly string[]
}

export interface RealFinding extends Lookup {
  /** `undefined`: the real backend gets the same. */
  readonly difference: string | undefined
}

export interface RealBackendOrder {
  readonly lookups: readonly Lookup[]
  readonly key: FingerprintKey
  /** The settings for an Airflow that names no secrets backend. */
  readonly settings: AirflowSettings
  /** The keyword arguments that Plenum wrote for it, by name; empty when they are not known. */
  readonly kwargs: Sensitive<Readonly<Record<string, Json>>>
  /** The backend gets `kwargs`, in place of those that the settings have or lead to. */
  readonly replacesKwargs?: boolean
  /** The backend reads this token when it opens that path. No such file is written. */
  readonly token?: { readonly path: string; readonly jwt: Sensitive<string> } | undefined
}

/** What goes to the program's standard input. It holds the key: never a file, never an argument. */
export function realBackendInput({ lookups, key, settings, kwargs, replacesKwargs, token }: RealBackendOrder): string {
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
  let asked: AskedBackend | undefined
  const outcomes = new Map<string, RealOutcome>()
  for (const line of stdout.split('\n')) {
    const record = line.startsWith(ANSWER_MARK) ? parseRecord(line.slice(ANSWER_MARK.length)) : undefined
    if (record === undefined) continue
    if (record['kind'] === 'broken')
      return { kind: 'broken', reason: String(record['reason']), kwargsFrom: textOf(record['kwargsFrom']) }
    if (record['kind'] === 'versions')
      versions = { airflow: String(record['airflow']), provider: String(record['provider']) }
    if (record['kind'] === 'asked') asked = askedBackend(record)
    const outcome = outcomeOf(record)
    if (outcome !== undefined) outcomes.set(keyOf({ kind: String(record['kind']), id: String(record['id']) }), outcome)
  }
  return versions === undefined || asked === undefined
    ? { kind: 'broken', reason: 'it ended without an answer', kwargsFrom: undefined }
    : { kind: 'answers', ...versions, asked, outcomes }
}

function askedBackend(record: Readonly<Record<string, unknown>>): AskedBackend {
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

/** Compares Plenum's own look-ups with what the real backend got. Pure. */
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
  if (real === undefined) return 'it gave no answer'
  if (ours.kind !== 'resolved') return real.kind === 'found' ? 'it finds a value, but Plenum does not' : undefined
  if (real.kind === 'missing') return 'it finds nothing'
  if (real.kind === 'raised') return `it raises ${real.error}`
  const different = differingFields(ours.digests, real.digests)
  return different.length === 0 ? undefined : `it gets a different ${different.join(', ')}`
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
