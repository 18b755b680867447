/** Decides how a timer or service starts Plenum, so that it still starts after Node or Plenum moved to another folder. */
import { realpathSync } from 'node:fs'
import { delimiter, dirname } from 'node:path'
import { isExecutable, programsOnPath } from '../../base/system/programs.ts'
import { SYSTEM_PATH, SYSTEM_PROGRAM } from '../systemd/host.ts'
import type { Invocation } from './timer.ts'

export const ENV_PROGRAM = '/usr/bin/env'

/**
 * Replaces the paths of Node and Plenum in `program` with a search of the job's PATH. That PATH gains this shell's
 * folders that have either program: first those that lead to the running ones, then others, such as a version
 * manager's shims.
 */
export function withStableProgram<T extends Pick<Invocation, 'program' | 'launcher' | 'env'>>(
  job: T,
  shell: NodeJS.ProcessEnv,
): T {
  const [node = '', script = ''] = job.program
  const nodes = programsOnPath('node', { PATH: [shell['PATH'], dirname(node)].join(delimiter) })
  const plenums = programsOnPath('plenum', shell)
  const folders = [...linksTo(node, nodes), ...linksTo(script, plenums), ...nodes, ...plenums].map((one) =>
    dirname(one),
  )
  const usual = [job.env['PATH'] ?? [], SYSTEM_PATH].flat().flatMap((path) => path.split(delimiter))
  const finds = (PATH: string, name: string, file: string): boolean =>
    linksTo(file, programsOnPath(name, { PATH }).slice(0, 1)).length > 0
  // Keep the order of the usual folders, in which the job also finds other programs, unless that selects another Node.
  const PATH = [folders.filter((one) => !usual.includes(one)), folders]
    .map((first) => [...new Set([...first, ...usual])].join(delimiter))
    .find((one) => finds(one, 'node', node))
  if (PATH === undefined || !isExecutable(ENV_PROGRAM)) return job
  // The wheel's script finds Plenum itself, but needs Node on the PATH.
  if (job.launcher !== undefined) return { ...job, program: [job.launcher], env: { ...job.env, PATH } }
  const program = finds(PATH, 'plenum', script) ? SYSTEM_PROGRAM : [ENV_PROGRAM, 'node', script]
  return { ...job, program, env: { ...job.env, PATH } }
}

function linksTo(file: string, paths: readonly string[]): string[] {
  return paths.filter((path) => realpathSync(path) === realpathSync(file))
}
