/** Decides whether `plenum up` points the folder's containers at its environment, and brings running ones in line. */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { UpReport } from '../../core/reconcile/up-report.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { isLoopback } from '../../core/runtime/endpoint.ts'
import { refusalOfLocalVault, servesContainers, serving } from '../../core/runtime/served.ts'
import { restartStaleContainers } from '../../core/workloads/stale-mounts.ts'
import { keepsOwnLogin } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Only a folder's first `up` chooses without `--switch`. Writes nothing. @throws {CommandError} */
export function chooseServed(open: OpenHub, switches: boolean): OpenHub {
  const { served, environment } = open
  if (served?.environment === environment) return open
  const obstacle = whyNotServed(open)
  if (switches && obstacle !== undefined)
    throw usageError(`cannot point the containers at ${environment}: ${obstacle[0]}`, obstacle[1])
  if (switches || (served === undefined && obstacle === undefined)) return serving(open)
  const refusal = refusalOfLocalVault(open)
  if (refusal !== undefined) throw refusal
  return open
}

/** A connection that is saved in Airflow also has a row, and both environments use the same database. */
export function warnOfKeptRows({ hub, served }: OpenHub, chosen: OpenHub, observer: Observer): void {
  if (served === undefined || served.environment === chosen.served?.environment) return
  if (hub.environments.get(served.environment)?.airflowWrites !== true) return
  warn(
    observer,
    `Airflow's database keeps any connections that were saved for ${served.environment}. Tasks get those that ${chosen.environment} lacks`,
    'use a separate clone for each environment, so that each has its own database',
  )
}

function whyNotServed({ hub, target, served }: OpenHub): readonly [why: string, hint: string] | undefined {
  if (hub.airflow.compose !== true)
    return ['plenum.yaml lacks `airflow.compose: true`', `run ${plenum('adopt')} to update the compose file`]
  if (served?.host !== undefined)
    return [
      `this host has joined ${served.environment}`,
      'join with an invitation for the other environment, and --overwrite',
    ]
  if (target.kind === 'service') return undefined
  if (target.kind === 'embedded') return ['containers cannot reach the embedded server', 'choose another environment']
  if (keepsOwnLogin(target)) return ['its Airflow keeps its own login', 'choose another environment']
  if ((target.airflowAuth ?? target.airflowLocation?.kubernetes) !== undefined)
    return ["its Airflow runs in Kubernetes, or logs in with its platform's token", 'choose another environment']
  return undefined
}

/** For an external Vault, which does not need Docker. */
export async function withContainers(open: OpenHub, report: UpReport, options: OperationOptions): Promise<UpReport> {
  const { target, environment } = open
  if (!servesContainers(open)) return report
  if (target.kind === 'remote' && isLoopback(target.airflowAddress ?? target.address))
    warn(
      options.observer,
      "containers cannot reach a loopback address unless they use the host's network",
      'set airflow_address in plenum.yaml',
    )
  try {
    const { restarted, leftAlone } = await restartStaleContainers(open, options)
    return { ...report, leftAlone: [...report.leftAlone, ...leftAlone], compose: { environment, restarted } }
  } catch (error) {
    if (!(error instanceof CommandError && error.code === 'service-unavailable')) throw error
    return { ...report, compose: { environment, unchecked: error.message } }
  }
}
