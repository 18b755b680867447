/** Decides in which workloads a connection is tested, and what their answers mean. Pure. */
import type { BackendInfo, LookupResult } from '../../../core/probe/answer.ts'
import { causesOf, explainFailure } from '../../../core/probe/causes.ts'
import type { HookResult } from '../../../core/probe/hooks.ts'
import { EFFECTS } from '../../../core/probe/verdict.ts'
import { differingFields } from '../../../core/verify/digest.ts'
import type { Workload } from '../../../core/workloads/workload.ts'
import type { DeclaredEntry, Hub } from '../../../hub/index.ts'
import { addressOf } from './address.ts'
import { checkDatabaseHost } from './database.ts'
import { checkHookUsable, interpretHookResult, portFailure } from './hooks.ts'
import { planHookRequest, verdictOfHttpStatus } from './http.ts'
import {
  failed,
  NO_ADDRESS,
  outcomeOf,
  type PlacedOutcome,
  PORT_OPEN,
  type TestOutcome,
  type TestStatus,
  unverified,
  type Verdict,
} from './result.ts'
import type { Subject } from './subject.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export function mayRunTasks({ component }: Workload): boolean {
  return component === 'worker' || component === 'all' || component === 'scheduler'
}

/** Returns the team's workers, or else its scheduler. If it has neither, those of the teams that share the connection. */
export function workloadsFor(
  { teams }: Pick<Hub, 'teams'>,
  team: string | undefined,
  sharedWith: NonNullable<DeclaredEntry['sharedWith']>,
  workloads: readonly Workload[],
): Workload[] {
  const runners = workloads.filter(mayRunTasks)
  const own = runners.filter(({ project }) => project === team || (teams !== 'apart' && project === undefined))
  const sharing = runners.filter(({ project }) => sharedWith === 'all' || sharedWith.some((one) => one === project))
  const choices = [own, sharing].flatMap((all) => [all.filter(({ component }) => component !== 'scheduler'), all])
  return choices.find(({ length }) => length > 0) ?? []
}

/**
 * Returns why a declared call may not run in a workload, or on this machine. A team's file must not get code run with
 * the role of another team, or with the files and logins of the person who tests.
 */
export function callRefusal(
  { teams, projects }: Pick<Hub, 'teams' | 'projects'>,
  declared: Pick<DeclaredEntry, 'project' | 'test'> | undefined,
  place: Pick<Workload, 'project' | 'runsAsUser'>,
): string | undefined {
  if (declared?.test?.call === undefined) return undefined
  if (place.project !== declared.project && (teams === 'apart' || place.project !== undefined))
    return `test.call runs only with the role of ${declared.project}`
  const isTeams = projects.some(({ name, file }) => name === declared.project && file !== undefined)
  return isTeams && place.runsAsUser ? "a project file's test.call runs only in the team's running Airflow" : undefined
}

/** Returns a failure unless Airflow got the `expected` values from Vault. */
export function checkLookup(
  { source, digests, failure }: LookupResult,
  expected: LookupResult['digests'],
  backend: BackendInfo,
): Verdict | undefined {
  const trace = `run ${plenum('why ID')} to trace the lookup`
  if (source === 'vault') {
    const fields = differingFields(expected, digests).join(', ')
    return fields === ''
      ? undefined
      : failed('lookup', `what Airflow gets differs from the current entry in ${fields}`, trace)
  }
  const cause = failure
    ? explainFailure(failure, backend.kwargsFrom)
    : causesOf(backend, `the settings that ${plenum('airflow config')} prints`)[0]
  return cause
    ? failed('lookup', `${EFFECTS[source]}: ${cause.message}`, cause.hint)
    : failed('lookup', EFFECTS[source], trace)
}

/** Returns a failure if the connection cannot work anywhere, or `unverified` if its request would be unsafe. */
export function checkSettings(subject: Subject): Verdict | undefined {
  if (subject.test.call !== undefined) return undefined
  const plan = subject.type === 'http' ? planHookRequest(subject) : undefined
  return plan !== undefined && 'verdict' in plan ? plan.verdict : checkDatabaseHost(subject)
}

/** `skipped` is the reason why the hook was not to be called, if there is one. */
export function outcomeInWorkload(subject: Subject, answer: HookResult, skipped: string | undefined): TestOutcome {
  const fault = checkSettings(subject)
  if (fault?.status === 'failed') return outcomeOf('none', fault)
  if (fault !== undefined) return outcomeOf('reachability', portFailure(answer) ?? fault)
  const judged = skipped ?? interpretHookResult(subject, answer)
  if (typeof judged === 'object') return checkHookUsable(subject, withHttpStatus(subject, judged, answer), answer)
  const address = addressOf(subject)
  if (typeof address === 'string') return outcomeOf('none', NO_ADDRESS[address], judged)
  return outcomeOf('reachability', portFailure(answer) ?? PORT_OPEN, judged)
}

/** HttpHook's test passes on a public page and fails on a missing one, whatever the credentials are. */
function withHttpStatus(subject: Subject, outcome: TestOutcome, { kind, status, anonymous }: HookResult): TestOutcome {
  if (subject.test.call !== undefined || kind === 'stopped') return outcome
  const plan = subject.type === 'http' ? planHookRequest(subject) : undefined
  if (plan?.kind !== 'request' || (outcome.status === 'failed' && (status ?? 0) < 400)) return outcome
  if (status === undefined)
    return { ...outcome, ...unverified("the hook's test passed, but its response was not seen") }
  return { ...outcome, ...verdictOfHttpStatus(plan, status, anonymous) }
}

const WORST_FIRST: readonly TestStatus[] = ['failed', 'untested', 'unverified', 'ok']

/** Returns the worst of a connection's outcomes, because a task may run in any of the workloads. */
export function worstOf(outcomes: readonly PlacedOutcome[]): PlacedOutcome {
  const worst = outcomes.reduce((a, b) => (WORST_FIRST.indexOf(b.status) < WORST_FIRST.indexOf(a.status) ? b : a))
  const same = outcomes.filter(({ message }) => message === worst.message)
  const others = outcomes.filter((one) => !same.includes(one)).map(({ status, evidence }) => `${status} in ${evidence}`)
  return {
    ...worst,
    evidence: same.map(({ evidence }) => evidence).join(', '),
    note: [worst.note ?? [], others].flat().join('; ') || null,
  }
}
