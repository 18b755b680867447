/** Asks a host's own Airflow to look up the hub's entries, with the settings that its services will start with. */
import { CommandError } from '../../../base/findings/failure.ts'
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import { type Answered, type ProbeAnswer, type ProbedId, subjectOf } from '../../../core/probe/answer.ts'
import { pluginFaults } from '../../../core/probe/advice.ts'
import { type Cause, causesOf, explainFailure } from '../../../core/probe/causes.ts'
import { runProbe } from '../../../core/probe/run.ts'
import { EFFECTS } from '../../../core/probe/verdict.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { SYSTEM_PATH } from '../../../core/systemd/host.ts'
import { componentOfCommand } from '../../../core/workloads/components.ts'
import { launchedWorkload } from '../../../core/workloads/launcher.ts'
import type { Workload } from '../../../core/workloads/workload.ts'
import type { Account } from './account.ts'
import type { AirflowDetails } from './delivery.ts'
import { type Launch, launchArguments, pythonOf } from './services.ts'
import { plenum } from '../../../base/findings/command-line.ts'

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

interface Fault {
  readonly state: 'problem' | 'not-checked'
  readonly message: string
  readonly hint: string
}

export const passPython = (): string => `join again with --python and Airflow's interpreter, or run ${plenum('verify')}`

/** Makes Airflow log in even if the hub declares nothing. */
export const LOGIN_TEST: ProbedId = { kind: 'variable', id: 'plenum-login-test' }

/** Stops at the first Airflow that cannot use Vault, so that it fails one login at most. @throws {CommandError} */
export async function checkAirflow(
  targets: readonly CheckTarget[],
  { lookups, external }: AirflowDetails,
  { signal }: OperationOptions,
): Promise<HostCheck[]> {
  const checks: HostCheck[] = []
  for (const target of targets) {
    const { name } = target
    const workload = serviceWorkload(target)
    if (workload === undefined) {
      checks.push({ name, state: 'not-checked', message: "Airflow's Python was not found", hint: passPython() })
      continue
    }
    const order = { key: fingerprintKey(), lookups: [...(lookups.length === 0 ? [LOGIN_TEST] : lookups), ...external] }
    const answer = await runProbe(workload, order, { signal })
    const fault = faultOf(answer)
    if (fault?.state === 'problem')
      throw new CommandError('install-failed', fault.message, {
        hint: `${fault.hint}\nthen join with a new invitation, because this one is used up`,
      })
    if (fault !== undefined) checks.push({ name, ...fault })
    else if (answer.kind === 'answered') checks.push({ name, ...judgeLookups(answer, lookups) })
  }
  return checks
}

/** For an Airflow that no service starts. `file` has its settings. */
export function userTarget(account: Account, file: string, python: string | undefined): CheckTarget {
  const properties = [`User=${account.name}`, `EnvironmentFile=${file}`]
  return { name: `user ${account.name}`, command: '', properties, python: python ?? pythonOf(account, undefined) }
}

export function serviceWorkload(target: CheckTarget): Workload | undefined {
  const { name, command, python } = target
  if (python === undefined) return undefined
  return launchedWorkload(
    { name, component: componentOfCommand(command) ?? 'all', project: undefined },
    {
      program: 'systemd-run',
      args: launchArguments(target, python, '-'),
      env: { PATH: SYSTEM_PATH },
      hint: passPython(),
    },
  )
}

/** Returns why Airflow could not be asked, or cannot use Vault at all with the host's settings. Pure. */
export function faultOf(answer: ProbeAnswer): Fault | undefined {
  if (answer.kind === 'unasked')
    return { state: 'not-checked', message: answer.obstacle.message, hint: answer.obstacle.hint }
  if (answer.kind === 'broken') {
    const cause = explainFailure(answer.failure, answer.kwargsFrom)
    // These may be faults of the way in, such as another interpreter than Airflow's.
    const isUnasked = ['no-airflow', 'startup'].includes(answer.failure.cause)
    return isUnasked ? { state: 'not-checked', message: cause.message, hint: passPython() } : unusable(cause)
  }
  const { backend, results } = answer
  const [setting] = causesOf(backend, 'the settings that `join` writes')
  if (!backend.isVault && setting !== undefined) return unusable(setting)
  if (!/^AIRFLOW__\w+_KWARGS_CMD$/.test(backend.kwargsFrom ?? ''))
    return unusable({ message: `${backend.kwargsFrom} overrides the new settings`, hint: 'remove that setting' })
  const all = [...results.values()]
  const failure = all.find((one) => one.failure !== undefined)?.failure
  const isTotal = failure !== undefined && all.every(({ source }) => source !== 'vault')
  return isTotal ? unusable(explainFailure(failure, backend.kwargsFrom)) : undefined
}

function judgeLookups(answer: Answered, lookups: readonly ProbedId[]): Omit<HostCheck, 'name'> {
  const { airflow, results, writer } = answer
  const missed = lookups.map(subjectOf).flatMap((subject) => {
    const { source = 'none', delivery } = results.get(subject) ?? {}
    return source === 'vault' || delivery === 'skipped' ? [] : `${subject} (${EFFECTS[source]})`
  })
  if (missed.length > 0)
    return {
      state: 'problem',
      message: `Airflow ${airflow} does not get these from Vault: ${abridged(missed, 5)}`,
      hint: `run ${plenum('verify')} in the hub to see why`,
    }
  const [fault] = pluginFaults(answer)
  if (fault !== undefined) return { state: 'problem', ...fault }
  const pages =
    writer?.pages === 'vault' ? `. Its pages show Vault${writer.state === 'on' ? ' and edit it' : ', read-only'}` : ''
  const count = [...results].filter(([, { source }]) => source === 'vault').length
  return {
    state: 'ok',
    message: `Airflow ${airflow} logs in and reads ${plural(count, 'entry', 'entries')} from Vault${pages}`,
  }
}

function unusable({ message, hint }: Cause): Fault {
  return { state: 'problem', message: `Airflow cannot read from Vault: ${message}`, hint }
}
