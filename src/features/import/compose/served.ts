/** Checks with the probe that a compose project no longer needs the rows of some entries. */
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import type { ProbedId } from '../../../core/probe/answer.ts'
import { requireServed } from '../../../core/probe/served.ts'
import { verifyWithCredentials } from '../../../core/reconcile/verify-roles.ts'
import type { Endpoint } from '../../../core/runtime/endpoint.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { findComposeWorkloads } from '../../../core/workloads/compose.ts'
import { roleFoldersOf } from '../../../core/workloads/containers.ts'
import type { FoundWorkloads } from '../../../core/workloads/workload.ts'
import { accessOf } from '../../../hub/index.ts'
import { ImportError } from '../../../sources/read/index.ts'
import type { VaultClient } from '../../../vault/index.ts'
import { componentOf, type Entered, enterTemporary } from './enter.ts'
import { isStopped, refreshed, runInStack, type Stack } from './stack.ts'
import { plenum } from '../../../base/findings/command-line.ts'

interface ServedOptions extends OperationOptions {
  readonly endpoint: Endpoint
  /** Reads the expected values if this machine cannot log in as Airflow. */
  readonly user: VaultClient
  readonly entries: readonly ProbedId[]
}

/** Longer than usual, because all of Airflow may be starting at the same time. */
const PROBE_MS = 300_000

/**
 * Requires that every Airflow service gets Vault's current value for each entry. Running containers are asked as they
 * are, and the other services in temporary containers.
 * @throws {ImportError} 'finish-rows-needed' or 'import-containers'
 */
export async function requireStackServed(hub: OpenHub, found: Stack, options: ServedOptions): Promise<void> {
  const { endpoint, user, entries, observer, signal } = options
  const [stack, key, access] = [await refreshed(found), fingerprintKey(), accessOf(hub.hub, hub.target)]
  const services = stack.services.filter((one) => one.isAirflow && componentOf(one) !== undefined)
  await requireNoHiddenSettings(
    stack,
    services.map(({ name }) => name),
  )
  const { lookups } = await verifyWithCredentials(hub, { access, endpoint, key, user, observer, signal })
  const running = stack.containers.filter(({ status }) => status === 'running')
  // A container whose service was renamed or removed may still run tasks.
  const isOrphan = (name: string): boolean => !stack.services.some((one) => one.name === name)
  const asked = running
    .filter(({ service, isAirflowImage }) =>
      isOrphan(service) ? isAirflowImage : services.some(({ name }) => name === service),
    )
    .map(({ service }) => service)
  const location = { project: stack.name, files: stack.files.slice(0, 1), services: asked }
  const temporary: Entered[] = []
  async function findWorkloads(): Promise<FoundWorkloads> {
    const live =
      asked.length === 0 ? { workloads: [], obstacles: [] } : await findComposeWorkloads(hub, location, { signal })
    for (const service of services)
      if (!asked.includes(service.name)) temporary.push(await enterTemporary(stack, service, ['--build']))
    return { ...live, workloads: [...live.workloads, ...temporary.map(({ workload }) => workload)] }
  }
  const refuse = (why: string, hint = `run ${plenum('verify')} to see why`): ImportError => rowsNeeded(why, hint)
  try {
    await requireServed(hub, { entries, key, lookups, findWorkloads, refuse, timeoutMs: PROBE_MS, observer, signal })
  } finally {
    await Promise.all(temporary.map((one) => one.leave()))
  }
}

/** Rejects containers that the probe does not enter, and that may have the settings from before Vault. */
async function requireNoHiddenSettings(stack: Stack, services: readonly string[]): Promise<void> {
  const idle = stack.containers.find(
    (one) =>
      services.includes(one.service) &&
      one.status !== 'running' &&
      (!isStopped(one) || roleFoldersOf(one).length === 0),
  )
  if (idle !== undefined)
    throw rowsNeeded(`cannot ask container ${idle.service} (${idle.status})`, 'run `docker compose up -d --build`')
  const filters = [`project=${stack.name}`, 'oneoff=True'].map((label) => `--filter=label=com.docker.compose.${label}`)
  const oneOffs = await runInStack(stack, ['ps', ...filters, '--format={{.Label "com.docker.compose.service"}}'])
  const oneOff = stack.services.find(({ name, isAirflow }) => isAirflow && oneOffs.includes(name))
  if (oneOff !== undefined)
    throw rowsNeeded(`\`docker compose run ${oneOff.name}\` is still running, and may have the old settings`, 'stop it')
}

export function rowsNeeded(message: string, hint?: string): ImportError {
  return new ImportError('finish-rows-needed', message, { hint })
}
