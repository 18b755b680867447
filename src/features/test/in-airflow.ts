/**
 * Tests connections in the workloads that run their tasks. Nothing here connects to a connection's server from this
 * machine. A workload learns nothing about a connection that its team may not read.
 */
import { type FingerprintKey, fingerprintKey, visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { projectReading } from '../../core/entries/team-copies.ts'
import { type Answered, type LookupResult, type ProbeAnswer, subjectOf } from '../../core/probe/answer.ts'
import { explainFailure } from '../../core/probe/causes.ts'
import { type HooksAnswer, type HookTest, probeHooks } from '../../core/probe/hooks.ts'
import { askInTurn, type Rejected, teamsByFolder } from '../../core/probe/in-turn.ts'
import { runProbe } from '../../core/probe/run.ts'
import { checkOfObstacle, notChecked } from '../../core/probe/verdict.ts'
import { silent } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { digestsOf } from '../../core/verify/digest.ts'
import type { Workload } from '../../core/workloads/workload.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import type { Hub } from '../../hub/index.ts'
import { consentRefusal } from './consent.ts'
import type { TestOptions } from './from-here.ts'
import type { FoundConnection } from './lookup.ts'
import { HOOK_RULES, hookTestOf } from './model/hooks.ts'
import { failed, outcomeOf, type PlacedOutcome, type TestOutcome } from './model/result.ts'
import {
  callRefusal,
  checkLookup,
  checkSettings,
  mayRunTasks,
  outcomeInWorkload,
  workloadsFor,
  worstOf,
} from './model/workloads.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface TestedInAirflow {
  /** Lacks the connections that no workload could test. */
  readonly outcomes: ReadonlyMap<FoundConnection, PlacedOutcome>
  readonly checks: readonly CheckResult[]
}

interface Planned {
  readonly found: FoundConnection
  readonly test: HookTest & Pick<LookupResult, 'digests'>
  /** Why the hook is not called. */
  readonly skipped: string | undefined
  readonly workloads: readonly Workload[]
  readonly outcomes: PlacedOutcome[]
}

interface Run extends TestOptions {
  readonly key: FingerprintKey
  readonly checks: CheckResult[]
  askApiServer(rejected: Rejected): Promise<ProbeAnswer | undefined>
}

interface Turn extends Run {
  readonly rejected: Rejected
}

const START_WORKER = 'start a worker, and include it in airflow_location'

export async function testInAirflow(
  hub: OpenHub,
  located: readonly Workload[],
  connections: readonly FoundConnection[],
  options: TestOptions,
): Promise<TestedInAirflow> {
  const run = startRun(located, connections, options)
  const workloads = await withTeams(hub.hub, located.filter(mayRunTasks), connections, run)
  const planned: Planned[] = []
  for (const one of connections) planned.push(await plan(hub, one, workloads, run.key))
  const unplaced = planned.filter((one) => one.workloads.length === 0).map(({ test }) => visible(test.id))
  if (unplaced.length > 0) run.checks.push(notChecked(`found no worker for ${abridged(unplaced, 5)}`, START_WORKER))
  const chosen = [...new Set(planned.flatMap((one) => one.workloads))]
  await askInTurn<unknown>(chosen, {
    step: 'test in Airflow',
    observer: run.observer,
    ask(workload, rejected) {
      const own = planned.filter((one) => one.workloads.includes(workload))
      return testIn(workload, own, { ...run, rejected })
    },
    skip: (_, obstacle) => run.checks.push(checkOfObstacle(obstacle)),
  })
  const tested = planned.filter(({ outcomes }) => outcomes.length > 0)
  return { outcomes: new Map(tested.map(({ found, outcomes }) => [found, worstOf(outcomes)])), checks: run.checks }
}

function startRun(workloads: readonly Workload[], connections: readonly FoundConnection[], options: TestOptions): Run {
  const key = fingerprintKey()
  const server = workloads.find(({ component }) => component === 'api-server')
  const lookups = connections.map(({ entry: { id } }) => ({ kind: 'connection', id }) as const)
  let answer: ProbeAnswer | undefined
  async function askApiServer(rejected: Rejected): Promise<ProbeAnswer | undefined> {
    if (server === undefined || answer !== undefined) return answer
    const probed = await runProbe(server, { key, lookups }, { signal: options.signal })
    if (probed.hasFailedLogin) rejected.add(server.project)
    return (answer = probed)
  }
  return { ...options, key, checks: [], askApiServer }
}

/** If a team seems to have no workload, finds the team of each unassigned one from the folder that its backend reads. */
async function withTeams(
  hub: Hub,
  workloads: readonly Workload[],
  connections: readonly FoundConnection[],
  { key, checks, signal }: Run,
): Promise<readonly Workload[]> {
  const known = new Set(workloads.map(({ project }) => project))
  if (hub.teams === undefined || connections.every(({ entry }) => known.has(projectReading(hub, entry))))
    return workloads
  const teams = teamsByFolder(hub)
  const assigned = workloads.filter(({ project }) => project !== undefined)
  const unassigned = workloads.filter((one) => !assigned.includes(one))
  await askInTurn<unknown>(unassigned, {
    step: "find the workers' teams",
    observer: silent,
    async ask(workload, rejected) {
      const answer = await runProbe(workload, { key, lookups: [] }, { signal })
      if (answer.hasFailedLogin) rejected.add(undefined)
      if (answer.kind === 'answered') assigned.push({ ...workload, project: teams.get(answer.folder) })
      else checks.push(gapOf(workload, answer))
    },
    skip: (_, obstacle) => checks.push(checkOfObstacle(obstacle)),
  })
  return assigned
}

async function plan(
  open: OpenHub,
  found: FoundConnection,
  all: readonly Workload[],
  key: FingerprintKey,
): Promise<Planned> {
  const { entry, subject, connection } = found
  const workloads = workloadsFor(open.hub, projectReading(open.hub, entry), entry.declared?.sharedWith ?? [], all)
  let skipped =
    subject.type === 'sqlite' && subject.test.call === undefined
      ? "SQLite's hook would create a missing database"
      : checkSettings(subject)?.message
  for (const workload of workloads) skipped ??= callRefusal(open.hub, entry.declared, workload)
  if (workloads.length > 0) skipped ??= await consentRefusal(open, subject, 'workload')
  const test = {
    ...hookTestOf(subject),
    callsHook: skipped === undefined,
    digests: digestsOf({ kind: 'connection', connection }, key),
    ...(found.isCandidate && { served: connection }),
  }
  return { found, test, skipped, workloads, outcomes: [] }
}

async function testIn(workload: Workload, planned: readonly Planned[], run: Turn): Promise<void> {
  const { name, component } = workload
  const answer = await callHooksIn(
    workload,
    planned.map(({ test }) => test),
    run,
  )
  if (answer.kind !== 'answered') return recordUnanswered(workload, planned, answer, run)
  if (component === 'scheduler' && answer.hasRemoteExecutor) {
    run.checks.push(notChecked(`${name} runs no tasks, and no worker was found`, START_WORKER))
    return
  }
  if (answer.changedFiles.length > 0)
    run.checks.push(
      notChecked(
        `${name} started before ${answer.changedFiles.join(', ')} changed, so its tasks may use other settings than the test`,
        'restart Airflow, then test again',
      ),
    )
  const left: Planned[] = []
  for (const one of planned) {
    if (one.found.isCandidate) record(workload, one, hookOutcome(answer, one))
    else if (await isLeftToApiServer(workload, answer, one, run)) left.push(one)
    else record(workload, one, lookupFailure(answer, one) ?? hookOutcome(answer, one))
  }
  if (left.length > 0) await testThroughApiServer(workload, left, run)
}

async function isLeftToApiServer(
  { component }: Workload,
  answer: Answered & HooksAnswer,
  one: Planned,
  run: Turn,
): Promise<boolean> {
  const { source, failure, asksApiServer } = lookupOf(answer, one)
  // A host that is reached with a command may be a worker too.
  const mayBeWorker = component === 'all' && answer.hasRemoteExecutor && !answer.airflow.startsWith('2.')
  if (!answer.backend.isVault) return asksApiServer || (mayBeWorker && source === 'none')
  if (!asksApiServer || answer.hasFailedLogin) return false
  // A failure of the worker's own backend stands, unless the API server is known to make up for it.
  const server = await run.askApiServer(run.rejected)
  return server?.kind === 'answered' ? lookupOf(server, one).source !== 'none' : failure === undefined
}

/** Checks that the API server gets Vault's values, and then gives them to the worker, as the API server would. */
async function testThroughApiServer(workload: Workload, planned: readonly Planned[], run: Turn): Promise<void> {
  const server = await run.askApiServer(run.rejected)
  if (server?.kind !== 'answered') {
    run.checks.push(
      notChecked(
        `${workload.name} leaves lookups to the API server, which could not be asked`,
        `start the API server and include it in airflow_location; ${plenum('verify')} shows the cause`,
      ),
    )
    return
  }
  const served: Planned[] = []
  for (const one of planned) {
    const failure = lookupFailure(server, one)
    if (failure === undefined) served.push(one)
    else record(workload, one, { ...failure, note: 'tasks get this connection from the API server' })
  }
  if (served.length === 0) return
  const answer = await callHooksIn(
    workload,
    served.map(({ test, found }) => ({ ...test, served: found.connection })),
    run,
  )
  if (answer.kind !== 'answered') return recordUnanswered(workload, served, answer, run)
  for (const one of served) record(workload, one, hookOutcome(answer, one))
}

async function callHooksIn(workload: Workload, tests: readonly HookTest[], run: Turn): Promise<HooksAnswer> {
  const { key, showsError, timeoutMs, signal } = run
  const answer = await probeHooks(
    workload,
    { ...HOOK_RULES, key, tests, showsError, timeoutMs, isolated: false },
    signal,
  )
  if (answer.hasFailedLogin) run.rejected.add(workload.project)
  return answer
}

function lookupOf({ results }: Answered, { test: { id } }: Planned): LookupResult {
  const result = results.get(subjectOf({ kind: 'connection', id }))
  if (result === undefined) throw new RangeError(`the probe's answer lacks connection ${id}`)
  return result
}

function lookupFailure(answer: Answered, one: Planned): TestOutcome | undefined {
  const verdict = checkLookup(lookupOf(answer, one), one.test.digests, answer.backend)
  return verdict && outcomeOf('airflow', verdict)
}

function hookOutcome({ hooks }: HooksAnswer, { found, test, skipped }: Planned): TestOutcome {
  const result = hooks.get(test.id)
  return result
    ? outcomeInWorkload(found.subject, result, skipped)
    : outcomeOf('airflow', failed('hook', 'the test returned no result'))
}

function record({ name }: Workload, { outcomes }: Planned, outcome: TestOutcome): void {
  outcomes.push({ ...outcome, evidence: name })
}

function recordUnanswered(
  workload: Workload,
  planned: readonly Planned[],
  answer: Exclude<ProbeAnswer, Answered>,
  run: Run,
): void {
  if (answer.kind === 'unasked' || ['no-airflow', 'startup'].includes(answer.failure.cause)) {
    run.checks.push(gapOf(workload, answer))
    return
  }
  const { message, hint } = explainFailure(answer.failure, answer.kwargsFrom)
  const outcome = outcomeOf('airflow', failed('lookup', `Airflow cannot read from Vault: ${message}`, hint))
  for (const one of planned) record(workload, one, outcome)
}

function gapOf({ name }: Workload, answer: Exclude<ProbeAnswer, Answered>): CheckResult {
  if (answer.kind === 'unasked') return checkOfObstacle(answer.obstacle)
  const { message, hint } = explainFailure(answer.failure, answer.kwargsFrom)
  return notChecked(`${message} (${name})`, hint)
}
