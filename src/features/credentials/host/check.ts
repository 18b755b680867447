/** Asks a host's own Airflow to look up the hub's entries, with the settings that its services will start with. */
import { CommandError } from '../../../base/findings/failure.ts'
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import { type Answered, type ProbeAnswer, type ProbedId, subjectOf } from '../../../core/probe/answer.ts'
import { causesOf, explainFailure } from '../../../core/probe/causes.ts'
import { runProbe } from '../../../core/probe/run.ts'
import { EFFECTS } from '../../../core/probe/verdict.ts'
import { SYSTEM_PATH } from '../../../core/systemd/host.ts'
import { componentOfCommand } from '../../../core/workloads/components.ts'
import { launchedWorkload } from '../../../core/workloads/launcher.ts'
import { type Launch, launchArguments } from './services.ts'

export interface CheckTarget extends Launch {
  /** A unit, or the user if there is no service. */
  readonly name: string
  readonly command: string
  readonly python: string | undefined
}

export interface HostCheck {
  readonly name: string
  readonly state: 'ok' | 'problem' | 'not-checked'
  readonly message: string
  readonly hint?: string | undefined
}

const PASS_PYTHON = "join again with --python and Airflow's interpreter, or run `plenum verify`"

/** Makes Airflow log in even if the hub declares nothing. */
const LOGIN_TEST: ProbedId = { kind: 'variable', id: 'plenum-login-test' }

/** Stops at the first Airflow that cannot use Vault, so that it fails one login at most. @throws {CommandError} */
export async function checkAirflow(
  targets: readonly CheckTarget[],
  lookups: readonly ProbedId[],
  signal: AbortSignal,
): Promise<HostCheck[]> {
  const checks: HostCheck[] = []
  for (const target of targets) {
    const { name, command, python } = target
    if (python === undefined) {
      checks.push({ name, state: 'not-checked', message: "Airflow's Python was not found", hint: PASS_PYTHON })
      continue
    }
    const workload = launchedWorkload(
      { name, component: componentOfCommand(command) ?? 'all', project: undefined },
      {
        program: 'systemd-run',
        args: launchArguments(target, python, '-'),
        env: { PATH: SYSTEM_PATH },
        hint: PASS_PYTHON,
      },
    )
    const order = { key: fingerprintKey(), lookups: lookups.length === 0 ? [LOGIN_TEST] : lookups }
    checks.push({ name, ...judgeAnswer(await runProbe(workload, order, { signal }), lookups) })
  }
  return checks
}

/** Pure. @throws {CommandError} if Airflow cannot use Vault at all with the new settings */
function judgeAnswer(answer: ProbeAnswer, lookups: readonly ProbedId[]): Omit<HostCheck, 'name'> {
  if (answer.kind === 'unasked')
    return { state: 'not-checked', message: answer.obstacle.message, hint: answer.obstacle.hint }
  if (answer.kind === 'answered') return judgeLookups(answer, lookups)
  const cause = explainFailure(answer.failure, answer.kwargsFrom)
  // These may be faults of the way in, such as another interpreter than Airflow's.
  if (['no-airflow', 'startup'].includes(answer.failure.cause))
    return { state: 'not-checked', message: cause.text, hint: PASS_PYTHON }
  throw unusable(cause)
}

function judgeLookups({ airflow, backend, results }: Answered, lookups: readonly ProbedId[]): Omit<HostCheck, 'name'> {
  const [setting] = causesOf(backend, 'the settings that `join` writes')
  if (!backend.isVault && setting !== undefined) throw unusable(setting)
  if (!/^AIRFLOW__\w+_KWARGS_CMD$/.test(backend.kwargsFrom ?? ''))
    throw unusable({ text: `${backend.kwargsFrom} overrides the new settings`, hint: 'remove that setting' })
  const all = [...results]
  const failure = all.find(([, result]) => result.failure !== undefined)?.[1].failure
  if (failure !== undefined && all.every(([, { source }]) => source !== 'vault'))
    throw unusable(explainFailure(failure, backend.kwargsFrom))
  const missed = lookups.map(subjectOf).flatMap((subject) => {
    const { source = 'none', delivery } = results.get(subject) ?? {}
    return source === 'vault' || delivery === 'skipped' ? [] : `${subject} (${EFFECTS[source]})`
  })
  if (missed.length > 0)
    return {
      state: 'problem',
      message: `Airflow ${airflow} does not get these from Vault: ${abridged(missed, 5)}`,
      hint: 'run `plenum verify` in the hub to see why',
    }
  const count = all.filter(([, { source }]) => source === 'vault').length
  return {
    state: 'ok',
    message: `Airflow ${airflow} logs in and reads ${plural(count, 'entry', 'entries')} from Vault`,
  }
}

function unusable({ text, hint }: { readonly text: string; readonly hint: string }): CommandError {
  return new CommandError('install-failed', `Airflow cannot read from Vault: ${text}`, {
    hint: `${hint}\nthen join with a new invitation, because this one is used up`,
  })
}
