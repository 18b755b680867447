/**
 * An Airflow on this machine. Its settings depend on how it was started, so the probe gets the environment of the
 * running processes. Plenum's own environment is the fallback, but only if it says how Airflow is configured.
 */
import { resolve } from 'node:path'
import { isExecutable, realPath } from '../../base/system/programs.ts'
import { withoutLogins } from '../../vault/login-variables.ts'
import { isInCheckout } from '../docker/project.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { launchEnv } from './launch-env.ts'
import { blocked, launchedWorkload } from './launcher.ts'
import { type AirflowProcess, canListProcesses, listAirflowProcesses } from './local-processes.ts'
import { type LocalSettings, localSettings } from './local-settings.ts'
import { ownerOf } from './owner.ts'
import { isOfOtherEnvironment, isOfOwner, teamOf } from './role-folders.ts'
import type { FoundWorkloads, Obstacle, Workload } from './workload.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

const HINT = 'specify a Python interpreter that has Airflow installed'

/** Runs `python` with `env`, but without the Vault credentials in it. */
export function localWorkload(python: string, env: NodeJS.ProcessEnv): Workload {
  return launchedWorkload(
    { name: `interpreter ${shown(python)}`, component: 'all', project: undefined, runsAsUser: true },
    { program: python, args: ['-'], env: withoutLogins(env), hint: HINT },
  )
}

export async function findLocalWorkloads(
  open: OpenHub,
  python: string,
  home: string | undefined,
): Promise<FoundWorkloads> {
  if (!isExecutable(python)) return blocked('failed', `Python not found at ${shown(python)}`, HINT)
  const ownHome = home === undefined ? undefined : resolve(open.hub.folder, home)
  const all = await listAirflowProcesses(python)
  const running = all
    .filter(hasVariables)
    .map((one) => ({ ...one, ...localSettings(one.env, one.cwd) }))
    .filter((one) => belongsTo(open, ownHome, one))
  const { workloads, obstacles } =
    running.length > 0 ? fromProcesses(open, python, running) : fromShell(open, python, ownHome)
  // The settings of a process without readable variables are known only if airflow.cfg had them before it started.
  const { changedAt = Number.POSITIVE_INFINITY } = localSettings(shellEnv(open, ownHome), process.cwd())
  const unknown = all
    .filter((one) => !hasVariables(one) && isInCheckout(open.hub, one.cwd) && changedAt > one.startedAt)
    .map(
      ({ pid }): Obstacle => ({
        cause: 'no-access',
        workload: `process ${pid}`,
        message: `cannot read the settings of Airflow's process ${pid}`,
        hint: `restart it with SPT_NOENV=1, or with ${plenum('run')}`,
      }),
    )
  return { workloads, obstacles: running.length === 0 && unknown.length > 0 ? unknown : [...obstacles, ...unknown] }
}

function hasVariables({ env }: AirflowProcess): boolean {
  return Object.keys(env).length > 0
}

function shellEnv(open: OpenHub, ownHome: string | undefined): NodeJS.ProcessEnv {
  return { ...launchEnv(open), ...(ownHome !== undefined && { AIRFLOW_HOME: ownHome }) }
}

type Configured = AirflowProcess & LocalSettings

function belongsTo(open: OpenHub, ownHome: string | undefined, { roleFolders, home, cwd, env }: Configured): boolean {
  const owner = ownerOf(open)
  if (roleFolders.some((one) => isOfOwner(one, owner))) return true
  if (isOfOtherEnvironment(roleFolders, owner)) return false
  if (ownHome !== undefined) return realPath(home) === realPath(ownHome)
  const dags = resolve(cwd, env['AIRFLOW__CORE__DAGS_FOLDER'] ?? home)
  return [home, dags, ...(roleFolders.length === 0 ? [cwd] : [])].some((folder) => isInCheckout(open.hub, folder))
}

function fromProcesses(open: OpenHub, python: string, running: readonly Configured[]): FoundWorkloads {
  const workloads = new Map<string, Workload>()
  const obstacles: Obstacle[] = []
  for (const { pid, component, command, env, cwd, roleFolders, startedAt, changedAt = 0 } of running) {
    const name = `process ${pid} (${component === 'all' ? 'standalone' : component})`
    // The probe would read the new file, while the process keeps the old settings.
    if (changedAt > startedAt) {
      obstacles.push({
        cause: 'failed',
        workload: name,
        message: `${name} started before airflow.cfg changed`,
        hint: 'restart Airflow',
      })
      continue
    }
    const project = teamOf(command, roleFolders, ownerOf(open))
    const workload = launchedWorkload(
      { name, component, project },
      { program: python, args: ['-'], env, cwd, hint: HINT },
    )
    workloads.set(JSON.stringify([component, project, env, cwd]), workload)
  }
  return { workloads: [...workloads.values()], obstacles }
}

function fromShell(open: OpenHub, python: string, ownHome: string | undefined): FoundWorkloads {
  const owner = ownerOf(open)
  const env = shellEnv(open, ownHome)
  const { hasBackend, roleFolders } = localSettings(env, process.cwd())
  if ((hasBackend || ownHome !== undefined) && !isOfOtherEnvironment(roleFolders, owner))
    return { workloads: [{ ...localWorkload(python, env), project: teamOf('', roleFolders, owner) }], obstacles: [] }
  const [why, advice] = canListProcesses()
    ? ['no running Airflow found on this machine', 'start Airflow, or use its']
    : ["cannot list Airflow's processes on a system without /proc", "use Airflow's"]
  return blocked(
    'not-running',
    `${why}, and this shell has no Airflow settings for ${open.environment}`,
    `${advice} settings for the check, as in \`${commandLine('run', open.environment)} -- ${commandLine('verify', open.environment)}\``,
  )
}
