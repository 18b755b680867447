/** Finds the workloads of an environment's Airflow. Starts no program before the user has consented. */
import { CommandError } from '../../base/findings/failure.ts'
import type { KubernetesLocation } from '../../hub/index.ts'
import { type Kubectl, openKubectl } from '../kubernetes/kubectl.ts'
import { isRecorded } from '../runtime/consent-records.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import { findCommandWorkloads } from './command.ts'
import { findComposeWorkloads } from './compose.ts'
import { blocked, repositoryRoot } from './launcher.ts'
import { findLocalWorkloads } from './local.ts'
import { interpreterOf, locationOf } from './location.ts'
import { findPodWorkloads } from './pods.ts'
import { probeRequest } from './probe-consent.ts'
import type { FoundWorkloads } from './workload.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

export { locationOf }

export interface FindOptions extends OperationOptions {
  /** A kubectl that the user asked for. It overrides the location and needs no further consent. */
  readonly kubectl?: Kubectl | undefined
  readonly release?: string | undefined
  readonly namespace?: string | undefined
  /** Leaves out the containers and pods of other teams. */
  readonly project?: string | undefined
}

export async function findWorkloads(open: OpenHub, options: FindOptions): Promise<FoundWorkloads> {
  const location = locationOf(open)
  if (options.kubectl !== undefined) return findPods(open, location?.kubernetes ?? {}, options)
  if (location === undefined)
    return blocked(
      'no-location',
      'plenum.yaml does not say where Airflow runs',
      `set environments.${open.environment}.airflow_location, or deploy the DAG that ${plenum('airflow dag', open.environment)} prints`,
    )
  const { home, compose, kubernetes = {}, command } = location
  const python = location.python === undefined ? undefined : interpreterOf(open, location.python)
  if (location.python !== undefined && python === undefined)
    return blocked(
      'failed',
      "Airflow's Python not found on PATH",
      "activate Airflow's virtualenv, or set airflow_location.python to its interpreter",
    )
  const request = probeRequest(open, location)
  if (!(await (open.consent?.obtain(request) ?? isRecorded(open.config, request))))
    return blocked(
      'no-consent',
      `no consent to run ${request.target}`,
      `if you trust this folder, run \`${commandLine('verify', open.environment)} --trust\``,
    )
  if (python !== undefined) return findLocalWorkloads(open, python, home)
  if (command !== undefined) return findCommandWorkloads(open, command)
  return compose === undefined ? findPods(open, kubernetes, options) : findComposeWorkloads(open, compose, options)
}

async function findPods(open: OpenHub, location: KubernetesLocation, options: FindOptions): Promise<FoundWorkloads> {
  const { release = location.release, namespace = location.namespace, project, signal } = options
  let { kubectl } = options
  try {
    kubectl ??= await openKubectl({
      folder: repositoryRoot(open),
      env: open.env.all(),
      context: location.context,
      signal,
    })
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    return blocked('failed', error.message, "run this command where kubectl can reach Airflow's cluster")
  }
  return findPodWorkloads(open, kubectl, { release, namespace, project, signal })
}
