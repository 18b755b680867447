/** Runs the probe with the extension that tests connections. */
import { z } from 'zod'
import type { ReadConnection } from '../../airflow/index.ts'
import { type FingerprintKey, type Json, Sensitive } from '../../base/sensitive/index.ts'
import { pythonLoader } from '../../base/system/python-program.ts'
import { connectionFields } from '../verify/digest.ts'
import type { Workload } from '../workloads/workload.ts'
import type { ProbeAnswer } from './answer.ts'
import { runProbe } from './run.ts'

export const CONCURRENT_TESTS = 8
/** On macOS, each test loads Airflow again. */
const LOAD_MS = 10_000

export interface HookTest {
  readonly id: string
  /** Tried unless the hook's test passes. */
  readonly address: { readonly host: string; readonly port: number } | null
  readonly callsHook: boolean
  /** The project's code to call instead of the provider's hook. */
  readonly call?: string
  /** What HttpHook appends to the base URL. */
  readonly path: string
  /** The keys that lead to each secret, by dotted field name. */
  readonly secrets: Readonly<Record<string, readonly string[]>>
  /** For a secret that is a URL, the start and length of each key in it. */
  readonly urlKeys?: Readonly<Record<string, readonly (readonly number[])[]>>
  /** The secrets that must not be sent. */
  readonly withheld: readonly string[]
  /** Whether secrets may be sent over plain HTTP. */
  readonly allowsPlain: boolean
  /** If given, a connection with other values is not tested. */
  readonly digests?: Readonly<Record<string, string>>
  /** Replaces the lookup, for values that are not stored yet or that tasks get from Airflow 3's API server. */
  readonly served?: ReadConnection
}

/** The probe matches the patterns, ignoring case, so they must mean the same in Python. */
export interface HookRules {
  /** The classes whose `test_connection` must not be called. */
  readonly skipped: readonly string[]
  /** Classify a failed hook's message. */
  readonly patterns: readonly RegExp[]
  /** The headers that an HTTP request without credentials keeps. */
  readonly plainHeader: RegExp
}

export interface HooksOrder extends HookRules {
  readonly key: FingerprintKey
  readonly tests: readonly HookTest[]
  readonly showsError?: boolean | undefined
  /** Where the project's modules are. Default: Airflow's folders for DAGs and plugins. */
  readonly codeFolders?: readonly string[]
  /** For each attempt. */
  readonly timeoutMs: number
  /** Hides the user's own credentials from the hooks. */
  readonly isolated: boolean
}

export type HookResult = {
  readonly port?: 'open' | 'dns' | 'refused' | 'timeout' | undefined
  /** The HTTP status with and without credentials. */
  readonly status?: number | undefined
  readonly anonymous?: number | undefined
  /** Only with `showsError`. */
  readonly error?: string | undefined
} & (
  | PassedHook
  | { readonly kind: 'stopped'; readonly hook: string; readonly cause: StopCause }
  | { readonly kind: 'failed'; readonly hook: string; readonly pattern?: number | undefined }
  | { readonly kind: 'timeout' | 'no-method' | 'skipped' | 'other-connection'; readonly hook: string }
  | { readonly kind: 'no-provider' | 'not-called' }
)

const STOP_CAUSES = ['signing', 'plain', 'redirect', 'no-code', 'no-buckets'] as const
export type StopCause = (typeof STOP_CAUSES)[number]

interface PassedHook {
  readonly kind: 'passed'
  readonly hook: string
  /** The class that defines `test_connection`, the declared call, or `S3` for a listing of buckets. */
  readonly tester: string
  /** Known only for PostgreSQL. */
  readonly usedPassword?: boolean | undefined
  /** The secrets that a server was seen to accept. */
  readonly used: readonly string[]
  /** Whether other secrets were sent, but only to an endpoint that did not require them. */
  readonly isPublic: boolean
}

export type HooksAnswer = ProbeAnswer & {
  readonly hasFailedLogin: boolean
  /** True if the executor sends tasks to workers or pods. A scheduler then tests nothing. */
  readonly hasRemoteExecutor: boolean
  readonly hooks: ReadonlyMap<string, HookResult>
}

const hook = z.string()
const number = z.number().optional()
const COMMON = z.object({
  port: z.enum(['open', 'dns', 'refused', 'timeout']).optional(),
  status: number,
  anonymous: number,
  error: z.string().optional(),
})
const RECORD = z.object({
  kind: z.literal('hook'),
  id: z.string(),
  result: z.union([
    COMMON.extend({
      kind: z.literal('passed'),
      hook,
      tester: hook,
      usedPassword: z.boolean().optional(),
      used: z.array(z.string()),
      isPublic: z.boolean(),
    }),
    COMMON.extend({ kind: z.literal('stopped'), hook, cause: z.enum(STOP_CAUSES) }),
    COMMON.extend({ kind: z.literal('failed'), hook, pattern: number }),
    COMMON.extend({ kind: z.enum(['timeout', 'no-method', 'skipped', 'other-connection']), hook }),
    COMMON.extend({ kind: z.enum(['no-provider', 'not-called']) }),
  ]),
})

export async function probeHooks(workload: Workload, order: HooksOrder, signal: AbortSignal): Promise<HooksAnswer> {
  const { key, tests, skipped, patterns, plainHeader, showsError = false, codeFolders, timeoutMs, isolated } = order
  const extension = {
    module: 'connection_tests',
    order: {
      // A program that Python read from its standard input cannot read itself again.
      source: pythonLoader(['probe/attempts.py']),
      key: key.reveal().toString('hex'),
      tests: tests.map(({ served, ...test }) => ({ ...test, ...(served && { fields: fieldsOf(served) }) })),
      skipped,
      patterns: patterns.map(({ source }) => source),
      plainHeader: plainHeader.source,
      showsError,
      ...(codeFolders && { codeFolders }),
      timeout: timeoutMs / 1000,
      concurrency: CONCURRENT_TESTS,
      isolated,
      isScheduler: workload.component === 'scheduler',
    },
    // One attempt for the hook, and one for the port.
    timeoutMs: 2 * Math.ceil(tests.length / CONCURRENT_TESTS) * timeoutMs + tests.length * LOAD_MS,
  }
  const lookups = tests.flatMap(({ id, served }) => (served ? [] : [{ kind: 'connection', id } as const]))
  const answer = await runProbe(workload, { key, lookups, extension }, { signal })
  const records = answer.kind === 'answered' ? answer.records : []
  return {
    ...answer,
    hasRemoteExecutor: records.some(({ kind }) => kind === 'remote-executor'),
    hooks: new Map(records.flatMap((one) => RECORD.safeParse(one).data ?? []).map(({ id, result }) => [id, result])),
  }
}

/** Returns the arguments of Airflow's Connection. */
function fieldsOf(connection: ReadConnection): Json {
  const fields = Object.entries(connectionFields(connection))
  const clear = fields.map(
    ([name, value = null]) => [name, value instanceof Sensitive ? value.reveal() : value] as const,
  )
  return { ...Object.fromEntries(clear), extra: JSON.stringify(connection.extra?.reveal() ?? {}) }
}
