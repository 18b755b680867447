/** Tests connections from this machine: with Airflow's hooks if Airflow is installed, or else with the built-in tests. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { inSession, type Session } from '../../core/entries/find.ts'
import { CONCURRENT_TESTS, type HookResult } from '../../core/probe/hooks.ts'
import { TRUST_HINT } from '../../core/runtime/consent.ts'
import {
  findAirflowPython,
  isInRepository,
  PROVIDER_PACKAGE,
  probeAirflow,
  pythonEnv,
} from '../../core/runtime/find-python.ts'
import { type OperationOptions, warn, withStep } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { hasBuiltinLogin, testBuiltin, testReachability } from './builtin.ts'
import { consentRefusal, isTrustedLocation } from './consent.ts'
import { callHooks, callHooksWith, type LocalAirflow } from './hooks.ts'
import type { FoundConnection } from './lookup.ts'
import { USE_AIRFLOW } from './model/database.ts'
import { checkHookUsable, combineHttpOutcomes, interpretHookResult, isForHook } from './model/hooks.ts'
import { failed, outcomeOf, type TestOutcome } from './model/result.ts'
import type { Subject } from './model/subject.ts'
import { callRefusal } from './model/workloads.ts'
import { projectReading } from '../../core/entries/team-copies.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface TestOptions extends OperationOptions {
  /** Tests from this machine: with this interpreter's Airflow, or with only the built-in tests if false. */
  readonly python?: string | false | undefined
  /** The timeout for each connection attempt. */
  readonly timeoutMs: number
  /** Adds the server's error to a result. */
  readonly showsError?: boolean | undefined
}

type HookAnswer = HookResult | 'not-found'

const notFound = (): TestOutcome =>
  outcomeOf(
    'airflow',
    failed(
      'lookup',
      "Airflow's VaultBackend could not retrieve the connection",
      `run ${plenum('why')} to trace the lookup`,
    ),
  )

export async function testFromHere(
  hub: OpenHub,
  connections: readonly FoundConnection[],
  options: TestOptions,
): Promise<{ airflow: LocalAirflow | null; outcomes: ReadonlyMap<FoundConnection, TestOutcome> }> {
  const { observer, signal, python: named } = options
  if (connections.length === 0) return { airflow: null, outcomes: new Map() }
  // Why a connection's hook is not called, and why it gets no built-in login either.
  const [skipped, refused] = [
    new Map<FoundConnection, string | undefined>(),
    new Map<FoundConnection, string | undefined>(),
  ]
  for (const one of connections)
    skipped.set(one, callRefusal(hub.hub, one.entry.declared, { project: teamOf(hub, one), runsAsUser: true }))
  const forHooks = connections.filter((one) => isForHook(one.subject) && skipped.get(one) === undefined)
  const python = named === false || forHooks.length === 0 ? undefined : (named ?? findAirflowPython(hub.env.all()))
  const airflow = python === undefined ? null : await usableAirflow(hub, python, options)
  if (airflow !== null) for (const one of forHooks) skipped.set(one, await consentRefusal(hub, one.subject, 'hook'))
  const allowed = forHooks.filter((one) => skipped.get(one) === undefined)
  const answers = airflow === null ? undefined : await runHookTests(hub, airflow, allowed, options)
  // Show all consent prompts before the progress line starts.
  for (const one of connections) {
    // If the user already allowed the test with Airflow's hook, do not ask again for the built-in test.
    if (hasBuiltinLogin(one.subject.type) && one.subject.test.call === undefined && !answers?.has(one))
      refused.set(one, await consentRefusal(hub, one.subject, 'builtin'))
  }
  const results = await withStep(observer, 'test', (onProgress) => {
    let done = 0
    return mapBounded(connections, CONCURRENT_TESTS, async (one) => {
      signal.throwIfAborted()
      const answer = answers?.get(one)
      const outcome =
        answer === 'not-found'
          ? notFound()
          : checkHookUsable(
              one.subject,
              await testOne(hub, one.subject, answer ?? skipped.get(one), refused.get(one), options),
              answer,
            )
      onProgress((done += 1), connections.length)
      return [one, outcome] as const
    })
  })
  signal.throwIfAborted()
  return { airflow, outcomes: new Map(results) }
}

async function testOne(
  hub: OpenHub,
  subject: Subject,
  answer: HookResult | string | undefined,
  refusal: string | undefined,
  options: TestOptions,
): Promise<TestOutcome> {
  const judged = typeof answer === 'object' ? interpretHookResult(subject, answer) : answer
  const isDeclared = subject.test.call !== undefined
  const isStopped = typeof answer === 'object' && answer.kind === 'stopped'
  if (typeof judged === 'object') {
    if (isDeclared || isStopped || subject.type !== 'http') return judged
  } else if (isDeclared)
    return testReachability(subject, options, judged ?? 'test.call was not run, because it needs Airflow')
  if (refusal !== undefined) return testReachability(subject, options, refusal)
  const outcome = await testBuiltin(subject, { ...options, env: hub.env.all() })
  if (typeof judged === 'object')
    return typeof answer === 'object' ? combineHttpOutcomes(outcome, judged, answer) : judged
  // Do not suggest --airflow if Airflow was found.
  const instead = typeof answer === 'string' ? "pass --trust to test with Airflow's own driver" : null
  const hint = answer !== undefined && outcome.hint === USE_AIRFLOW ? instead : outcome.hint
  return { ...outcome, hint, note: [judged ?? [], outcome.note ?? []].flat().join('; ') || null }
}

/**
 * Checks that the Python interpreter has Airflow and the HashiCorp provider installed. A missing package is an error if
 * the user specified the interpreter. For an auto-detected interpreter, the function returns null instead.
 */
async function usableAirflow(
  open: OpenHub,
  python: string,
  { python: named, observer, signal }: TestOptions,
): Promise<LocalAirflow | null> {
  const { hub, env, consent } = open
  const isNamed = named !== undefined
  if (!isNamed && isInRepository(hub.folder, python) && !isTrustedLocation(open, python)) {
    const request = { folder: hub.folder, kind: 'command', target: `the Python at ${python}`, sends: [] } as const
    if ((await consent?.obtain(request)) === false) {
      warn(
        observer,
        `using the built-in tests: the Python interpreter ${shown(python)} is inside the repository and is not trusted`,
        TRUST_HINT,
      )
      return null
    }
  }
  const installed = await probeAirflow(python, pythonEnv(env.all(), hub.folder), signal)
  if (installed?.airflow !== undefined && installed.provider !== undefined)
    return { python, version: installed.airflow, provider: installed.provider }
  const install = `install it: ${python} -m pip install ${PROVIDER_PACKAGE}`
  if (!isNamed) {
    if (installed?.airflow !== undefined)
      warn(observer, `using the built-in tests: ${python} has Airflow, but not ${PROVIDER_PACKAGE}`, install)
    return null
  }
  const hint = 'use --airflow to specify a Python interpreter that has Airflow installed'
  if (installed === undefined)
    throw new CommandError('python-not-started', `${python} is not a working Python interpreter`, { hint })
  const lacksAirflow = installed.airflow === undefined
  throw new CommandError(
    'python-backend-broken',
    `${lacksAirflow ? 'Airflow' : PROVIDER_PACKAGE} is not installed in ${python}`,
    {
      hint: lacksAirflow ? hint : install,
    },
  )
}

/**
 * Tests connections with Airflow's hooks. Each Vault role needs a separate Python process, because an Airflow process
 * has only one secrets backend.
 */
async function runHookTests(
  hub: OpenHub,
  airflow: LocalAirflow,
  found: readonly FoundConnection[],
  { timeoutMs, showsError, observer, signal }: TestOptions,
): Promise<Map<FoundConnection, HookAnswer>> {
  const answers = new Map<FoundConnection, HookAnswer>()
  const run = (session?: Session): Promise<void> =>
    withStep(observer, "Airflow's hooks", async (onProgress) => {
      for (const project of new Set(found.map((one) => teamOf(hub, one)))) {
        onProgress(answers.size, found.length)
        const group = found.filter((one) => teamOf(hub, one) === project)
        const order = { ...airflow, project, connections: group, showsError, timeoutMs, signal }
        const byId = await (session ? callHooks(session, order) : callHooksWith(hub, {}, order))
        for (const one of group) answers.set(one, byId.get(one.entry.id) ?? 'not-found')
      }
    })
  // Use 'change' mode although the test only reads. A read-only session might load the embedded server's data without
  // listening on a port, and Airflow's secrets backend could then not connect.
  await (found.every(({ isCandidate }) => isCandidate) ? run() : inSession(hub, { observer, signal }, 'change', run))
  return answers
}

function teamOf({ hub }: OpenHub, { entry }: FoundConnection): string | undefined {
  return hub.teams === 'apart' ? projectReading(hub, entry) : undefined
}
