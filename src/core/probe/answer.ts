/** The probe's answer, and how it is read from a workload's output. Pure. */
import * as z from 'zod'
import { parseRecord } from '../../base/json/record.ts'
import type { Lookup } from '../verify/findings.ts'
import type { Obstacle } from '../workloads/workload.ts'

/** The prefix of the probe's result lines, which separates them from other output. */
export const ANSWER_MARK = 'plenum-answer:'

export type ProbedId = Pick<Lookup, 'kind' | 'id'>

export function subjectOf({ kind, id }: ProbedId): string {
  return `${kind}:${id}`
}

const SOURCES = ['vault', 'environment', 'database', 'other', 'none'] as const
export type Source = (typeof SOURCES)[number]

const DELIVERIES = ['skipped', 'unloaded', 'unlisted', 'old', 'unseen'] as const

const WRITER_STATES = ['on', 'off', 'no-login', 'exposed', 'failed'] as const
const PAGES = ['vault', 'version', 'multi-team', 'internals', 'files', 'no-role', 'login'] as const

const CAUSES = [
  'dns',
  'refused',
  'timeout',
  'unreachable',
  'proxy',
  'tls',
  'sealed',
  'login',
  'denied',
  'file',
  'error',
  'kwargs-command',
  'kwargs-json',
  'backend',
  'no-provider',
  'no-package',
  'no-airflow',
  'startup',
] as const

export interface ProbeFailure {
  readonly cause: (typeof CAUSES)[number]
  /** The class of the Python exception. */
  readonly error: string
  /** Vault's address, if a request failed. */
  readonly address?: string | undefined
  /** The folder of a denied read. */
  readonly folder?: string | undefined
}

export interface LookupResult {
  readonly source: Source
  /** One for each field that is not empty. Values in the database are not read. */
  readonly digests: Readonly<Record<string, string>>
  /** The request that Vault answered. The path starts with the namespace. */
  readonly read?: { readonly address: string; readonly path: string } | undefined
  /** The error after which Airflow tried its next source, unless `isFatal`. */
  readonly failure?: ProbeFailure | undefined
  readonly isFatal?: boolean | undefined
  /** The first source after Vault that has this ID. */
  readonly fallback?: 'environment' | 'database' | undefined
  /** The digests of the value in AIRFLOW_CONN_* or AIRFLOW_VAR_*, if that variable is set. */
  readonly inEnvironment?: Readonly<Record<string, string>> | undefined
  /** True if a task would go on to ask Airflow 3's API server. */
  readonly asksApiServer: boolean
  /**
   * For an environment variable or option. `skipped`: the service is set up not to get it. `unloaded`: Airflow did not load the
   * module that sets it. `unlisted`: the module's list lacks it. `old`: a running process has another value, or none.
   * `unseen`: a running process does not show its value.
   */
  readonly delivery?: (typeof DELIVERIES)[number] | undefined
  /** The API server's workload, if this is its result. */
  readonly via?: string | undefined
}

/** The secrets backend that Airflow uses, and the settings that affect how it connects to Vault. */
export interface BackendInfo {
  /** The backend's class, if one is configured. */
  readonly name?: string | undefined
  readonly isVault: boolean
  /** Only for Plenum's backend: whether its errors end a lookup in this Airflow. */
  readonly isGuarded?: boolean | undefined
  /** True if it is configured in `[workers]`. */
  readonly isForWorkers: boolean
  /** Where it is configured, such as `AIRFLOW__SECRETS__BACKEND` or `[secrets] backend in …/airflow.cfg`. */
  readonly backendFrom?: string | undefined
  readonly kwargsFrom?: string | undefined
  /** The names of the kwargs that differ from those that Plenum handed over. */
  readonly differing: readonly string[]
  readonly host?: string | undefined
  /** The environment variable that routes requests for the host through a proxy. */
  readonly proxy?: string | undefined
  /** Environment variables, such as `VAULT_CACERT`, that the backend uses because a kwarg is not set. */
  readonly variables: readonly string[]
}

type ProbeRecord = Readonly<Record<string, unknown>>

export interface Answered {
  readonly kind: 'answered'
  readonly airflow: string
  readonly provider?: string | undefined
  readonly backend: BackendInfo
  /** The first folder in which the backend looks for connections. */
  readonly folder: string
  /** The class of the error, if the database could not be read. */
  readonly databaseError?: string | undefined
  /** Files with the backend's kwargs that are newer than the running Airflow. */
  readonly changedFiles: readonly string[]
  /** Undeclared settings such as `fernet_key_secret` that refer to a missing secret. */
  readonly lostOptions: readonly string[]
  /** The subjects among the order's `teamIds` that have a row in the database. */
  readonly teamRows?: readonly string[] | undefined
  /** The subjects whose row in the database differs from Vault's entry. */
  readonly hiddenRows?: readonly string[] | undefined
  /** Whether connections that are saved here reach Vault. `exposed`: DAG code can read the writing login. */
  readonly writer?:
    | {
        readonly state: (typeof WRITER_STATES)[number]
        readonly failure?: ProbeFailure | undefined
        /** `vault` if Airflow's pages show Vault's entries, and otherwise what prevents that. */
        readonly pages?: (typeof PAGES)[number] | undefined
      }
    | undefined
  /** Reported only in a trial. */
  readonly pythonPath?: string | undefined
  /** The entries of which a running component keeps an outdated copy for alerts. */
  readonly oldAlertCopies?: readonly string[] | undefined
  /** The options among the lookups that this Airflow can read from a secrets backend. */
  readonly secretOptions?: readonly string[] | undefined
  /** The keys are those of `subjectOf`. */
  readonly results: ReadonlyMap<string, LookupResult>
  /** Every line of the answer, including an extension's. */
  readonly records: readonly ProbeRecord[]
}

export type ProbeAnswer =
  | Answered
  /** Airflow or its backend did not load. */
  | { readonly kind: 'broken'; readonly failure: ProbeFailure; readonly kwargsFrom?: string | undefined }
  | { readonly kind: 'unasked'; readonly obstacle: Obstacle }

const text = z.string().optional()
const texts = z.array(z.string())
const FAILURE = z.object({ cause: z.enum(CAUSES), error: z.string(), address: text, folder: text })
const BROKEN = z.object({ kind: z.literal('broken'), failure: FAILURE, kwargsFrom: text })
const LOOKUP = z.object({
  subject: z.string(),
  source: z.enum(SOURCES),
  digests: z.record(z.string(), z.string()),
  read: z.object({ address: z.string(), path: z.string() }).optional(),
  failure: FAILURE.optional(),
  isFatal: z.boolean().optional(),
  fallback: z.enum(['environment', 'database']).optional(),
  inEnvironment: z.record(z.string(), z.string()).optional(),
  asksApiServer: z.boolean(),
  delivery: z.enum(DELIVERIES).optional(),
})
const AIRFLOW = z.object({
  airflow: z.string(),
  provider: text,
  folder: z.string(),
  databaseError: text,
  changedFiles: texts,
  lostOptions: texts,
  teamRows: texts.optional(),
  hiddenRows: texts.optional(),
  writer: z
    .object({ state: z.enum(WRITER_STATES), failure: FAILURE.optional(), pages: z.enum(PAGES).optional() })
    .optional(),
  pythonPath: text,
  secretOptions: texts.optional(),
  oldAlertCopies: texts.optional(),
  backend: z.object({
    name: text,
    isVault: z.boolean(),
    isGuarded: z.boolean().optional(),
    isForWorkers: z.boolean(),
    backendFrom: text,
    kwargsFrom: text,
    differing: texts,
    host: text,
    proxy: text,
    variables: texts,
  }),
})

export function recordsOf(stdout: string): ProbeRecord[] {
  return stdout
    .split('\n')
    .map((line) => (line.startsWith(ANSWER_MARK) ? parseRecord(line.slice(ANSWER_MARK.length)) : undefined))
    .filter((record) => record !== undefined)
}

/** Returns undefined unless the probe finished, with a result for every ID that `askedIn` returns for its folder. */
export function answerOf(
  records: readonly ProbeRecord[],
  askedIn: (folder: string) => readonly ProbedId[],
): ProbeAnswer | undefined {
  const all = <T>(kind: string, schema: z.ZodType<T>): T[] =>
    records.flatMap((record) => (record['kind'] === kind ? (schema.safeParse(record).data ?? []) : []))
  const [broken] = all('broken', BROKEN)
  if (broken !== undefined) return broken
  const [airflow] = all('airflow', AIRFLOW)
  if (airflow === undefined || !records.some(({ kind }) => kind === 'done')) return undefined
  const results = new Map(all('lookup', LOOKUP).map(({ subject, ...result }) => [subject, result]))
  const isComplete = askedIn(airflow.folder).every((id) => results.has(subjectOf(id)))
  return isComplete ? { kind: 'answered', ...airflow, results, records } : undefined
}
