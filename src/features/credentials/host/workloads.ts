/** Finds where Airflow runs on a joined host: its systemd services, or the containers of its clone. */
import { readProcFile } from '../../../base/system/proc.ts'
import { isInside } from '../../../base/system/programs.ts'
import { inspectContainers, type InspectedContainer } from '../../../core/docker/inspect.ts'
import { findDocker } from '../../../core/docker/run.ts'
import type { HostLogin } from '../../../core/hosts/login-file.ts'
import { readServed } from '../../../core/runtime/served.ts'
import { SYSTEM_PATH } from '../../../core/systemd/host.ts'
import { chosenWorkloads } from '../../../core/workloads/compose.ts'
import { componentOf } from '../../../core/workloads/containers.ts'
import { blocked } from '../../../core/workloads/launcher.ts'
import type { FoundWorkloads } from '../../../core/workloads/workload.ts'
import { airflowProcesses } from '../processes.ts'
import { requireAccount } from './account.ts'
import { type CheckTarget, passPython, serviceWorkload, userTarget } from './check.ts'
import type { Delivery } from './delivery.ts'
import { environmentOf, joinedServices, pythonOf } from './services.ts'
import { layoutOf } from '../../../core/hosts/layout.ts'

export interface HostWorkloads extends FoundWorkloads {
  /** When the oldest running part of Airflow started, in Unix ms. */
  readonly startedAt?: number
  /** All containers of the clone. */
  readonly containers?: readonly InspectedContainer[] | undefined
}

/** @throws {CommandError} */
export function findHostWorkloads(login: HostLogin, delivery: Delivery, signal: AbortSignal): Promise<HostWorkloads> {
  return delivery.compose === undefined ? findServices(delivery) : findContainers(login, delivery, signal)
}

/** A new process would say nothing about the running ones. */
function beforeRestart(how: string): FoundWorkloads {
  return blocked(
    'not-running',
    'no lookups since `join`: they follow a restart of Airflow',
    `${how}, unless you just have`,
  )
}

async function findServices(delivery: Delivery): Promise<HostWorkloads> {
  const { uid, launch, server } = delivery
  const { since = Infinity, python: given, file = '' } = launch ?? {}
  const account = await requireAccount(String(uid))
  const services = await joinedServices(delivery)
  const isOwn = (pid: number): boolean =>
    [uid, server?.uid].some((one) => readProcFile(pid, 'status').includes(`\nUid:\t${one}\t`))
  const startedAt = Math.min(...airflowProcesses().flatMap((one) => (isOwn(one.pid) ? one.startedAt : [])))
  if (startedAt < since) return beforeRestart('restart Airflow')
  const running = services.filter(({ pid }) => pid !== 0)
  const targets: CheckTarget[] = services.length === 0 ? [userTarget(account, file, given)] : []
  // If none runs, the lookups may show why.
  for (const service of running.length > 0 ? running : services) {
    const python = given ?? pythonOf(account, service, (await environmentOf(service)).get('PATH'))
    targets.push({ ...service, name: service.unit, python })
  }
  const workloads = targets.flatMap((one) => serviceWorkload(one) ?? [])
  if (workloads.length === 0) return blocked('failed', "Airflow's Python was not found", passPython())
  const isRunning = startedAt < Infinity || running.length > 0
  const { obstacles } = blocked('not-running', 'Airflow is not running', 'start it, or see its log for why it stops')
  const restart = running.length === 0 ? undefined : `systemctl restart ${running.map(({ unit }) => unit).join(' ')}`
  return { workloads, obstacles: isRunning ? [] : obstacles, startedAt, restart }
}

/** Reads only Docker's labels, and nothing in the clone. */
async function findContainers(login: HostLogin, { followed }: Delivery, signal: AbortSignal): Promise<HostWorkloads> {
  const { airflowFolder } = layoutOf(login)
  const clone = readServed(airflowFolder)?.folder ?? airflowFolder
  const docker = findDocker(airflowFolder, { PATH: SYSTEM_PATH }, signal)
  if ('cause' in docker) return { workloads: [], obstacles: [docker] }
  const containers = await inspectContainers(docker)
  if (!Array.isArray(containers)) return { workloads: [], obstacles: [containers] }
  const owner = { folders: [clone], environment: login.environment, teams: new Map() }
  const isInCheckout = (folder: string): boolean => isInside(clone, folder)
  const running = containers.filter((one) => one.isRunning && isInCheckout(one.project.folder) && componentOf(one))
  const startedAt = Math.min(...running.map((one) => one.startedAt))
  return {
    ...(startedAt < (followed?.joinedAt ?? 0)
      ? beforeRestart(`run \`docker compose up -d --force-recreate\` in ${clone}`)
      : chosenWorkloads(docker, containers, { owner, location: {}, others: [], isInCheckout })),
    startedAt,
    containers: containers.filter((one) => isInCheckout(one.project.folder)),
  }
}
