/**
 * Runs `hook-program.ts` in a Python interpreter that has Airflow installed, and converts its output to test results.
 */
import { shellQuote } from '../../airflow/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { run, type RunResult } from '../../base/system/run.ts'
import { type AirflowLogin, withAirflowSettings } from '../../core/credentials/airflow-login.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { pythonEnv } from '../../core/runtime/find-python.ts'
import { withBackendToken } from './backend-token.ts'
import { ANSWER_MARK, HOOK_PROGRAM } from './hook-program.ts'
import { addressOf } from './model/address.ts'
import { classifyMessage, type HookResult, verdictOfPassedHook, SKIPPED_TESTERS } from './model/hooks.ts'
import { FAILURES, failed, type TestOutcome, type Verdict } from './model/result.ts'
import type { Subject } from './model/subject.ts'
import { type Limits, probe } from './reach.ts'

export interface LocalAirflow {
  readonly python: string
  readonly version: string
  /** The version of the HashiCorp provider. */
  readonly provider: string
}

export interface HookTestRequest extends Limits, LocalAirflow {
  /** The team whose role is used for the lookups, if the hub has `teams: apart`. */
  readonly project: string | undefined
  readonly entries: readonly Entry[]
  readonly concurrency: number
  readonly httpPath: string
}

/** The time allowed for importing Airflow and the providers. */
const STARTUP_MS = 120_000

/**
 * Runs the hooks' tests and returns the results by connection ID.
 * @throws {CommandError | VaultError} 'python-backend-broken' if any result is missing
 */
export async function callHooks(session: Session, order: HookTestRequest): Promise<Map<string, HookResult>> {
  const { python, project, entries, concurrency, httpPath, timeoutMs, signal } = order
  const installed = { airflow: order.version, provider: order.provider }
  const ids = entries.map(({ id }) => id)
  const input = JSON.stringify({
    ids,
    concurrency,
    httpPath,
    timeout: timeoutMs / 1000,
    skipped: Object.keys(SKIPPED_TESTERS),
  })
  const start = ({ env }: AirflowLogin): Promise<RunResult> => {
    const backend = Object.entries(env).filter(([name]) => name.startsWith('AIRFLOW__SECRETS__BACKEND'))
    return run(python, ['-c', HOOK_PROGRAM], {
      env: { ...pythonEnv(env, session.hub.folder), ...Object.fromEntries(backend) },
      input,
      signal,
      timeoutMs: Math.min(STARTUP_MS + ids.length * timeoutMs, 2 ** 31 - 1),
    })
  }
  const { stdout, failure } = await withBackendToken(
    session,
    entries.map(({ path }) => path),
    (tokens) => withAirflowSettings(session, { endpoint: session.endpoint, project, installed, tokens, signal }, start),
  )
  const records = stdout
    .split('\n')
    .map((line) => (line.startsWith(ANSWER_MARK) ? parseRecord(line.slice(ANSWER_MARK.length)) : undefined))
    .filter((record) => record !== undefined)
  const answers = new Map(
    records.flatMap(({ id, message, ...rest }) =>
      typeof id === 'string' ? [[id, { ...rest, message: sensitive(message) } as HookResult] as const] : [],
    ),
  )
  if (ids.every((id) => answers.has(id))) return answers
  const raised = records.find(({ kind }) => kind === 'broken')?.['reason']
  const reason = typeof raised === 'string' ? `Airflow raised ${raised}` : `it ${failure ?? 'returned no result'}`
  throw new CommandError('python-backend-broken', `${python} could not run Airflow's hooks: ${reason}`, {
    hint: 'pass another interpreter with --airflow, or use the built-in tests with --no-airflow',
  })
}

/**
 * Converts a hook's result to a test outcome. Returns a string with the reason if the hook could not test the
 * connection.
 */
export async function interpretHookResult(
  subject: Subject,
  answer: HookResult,
  limits: Limits,
): Promise<TestOutcome | string> {
  const by = (verdict: Verdict, hook: string | null): TestOutcome => ({
    ...verdict,
    method: 'airflow',
    hook,
    note: null,
  })
  const orNetwork = async (verdict: Verdict): Promise<Verdict> => {
    const address = addressOf(subject)
    return (typeof address === 'string' ? undefined : await probe(address, limits)) ?? verdict
  }
  switch (answer.kind) {
    case 'no-provider':
      return `no installed provider has a usable hook for ${visible(subject.type)}`
    case 'no-method':
      return `${answer.hook} has no test_connection method`
    case 'skipped':
      return `skipped ${answer.hook}.test_connection because it ${SKIPPED_TESTERS[answer.hook]}`
    case 'other-connection':
      return `${answer.hook}.test_connection depends on another connection`
    case 'not-found':
      return by(
        failed(
          'lookup',
          "Airflow's VaultBackend could not retrieve the connection",
          'run `plenum why` to trace the lookup',
        ),
        null,
      )
    case 'passed':
      return by(verdictOfPassedHook(subject, answer), answer.hook)
    case 'timeout':
      return by(await orNetwork(addressOf(subject) === 'no-host' ? HOOK_TIMEOUT : FAILURES.silent), answer.hook)
    case 'failed': {
      const known = classifyMessage(answer.message)
      if (known === 'no-driver') return `the driver for ${answer.hook} is not installed`
      return by(known ?? (await orNetwork(unknownFailure(subject))), answer.hook)
    }
  }
}

const HOOK_TIMEOUT = failed('hook', 'timed out', 'increase --timeout to wait longer')

function unknownFailure({ id, type }: Subject): Verdict {
  return failed(
    'hook',
    "the hook's test failed; its message is hidden because it may contain a secret",
    // For HTTP, do not suggest `airflow connections test`, because it sends a POST request.
    type === 'http'
      ? 'to see the message, call HttpHook("GET", ID).run() in `plenum run -- python`'
      : `to see the message, set AIRFLOW__CORE__TEST_CONNECTION=Enabled and run \`plenum run -- airflow connections test ${visible(shellQuote(id))}\``,
  )
}
