/** An Airflow that is reached through the user's own command, such as `ssh`. */
import { basename, resolve } from 'node:path'
import type { OpenHub } from '../runtime/open-hub.ts'
import { launchEnv } from './launch-env.ts'
import { blocked, findInstalled, type KnownError, launchedWorkload } from './launcher.ts'
import type { FoundWorkloads } from './workload.ts'

const KNOWN_ERRORS: readonly KnownError[] = [
  [/Permission denied \(|^sudo: /m, 'no-access', 'permission denied'],
  [/^Host key verification failed/m, 'no-access', 'the host key is not trusted'],
  [/^ssh: (?:connect to host|Could not resolve)/m, 'failed', 'the host cannot be reached'],
]

export function findCommandWorkloads(open: OpenHub, [name = '', ...args]: readonly string[]): FoundWorkloads {
  const cwd = open.hub.folder
  const hint = "run the command in airflow_location yourself: it must start Airflow's Python without a prompt"
  const program = name.includes('/') ? resolve(cwd, name) : findInstalled(name, open)
  if (program === undefined) return blocked('failed', `${name} not found on PATH outside the repository`, hint)
  const workload = launchedWorkload(
    { name: `command ${basename(name)}`, component: 'all', project: undefined },
    { program, args: [...args, '-'], env: launchEnv(open), cwd, hint, knownErrors: KNOWN_ERRORS },
  )
  return { workloads: [workload], obstacles: [] }
}
