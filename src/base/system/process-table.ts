/** Lists the running processes: from /proc, or with `ps` where there is none. */
import { existsSync, readdirSync } from 'node:fs'
import { CommandError } from '../findings/failure.ts'
import { run } from './run.ts'
import { readProcFile } from './proc.ts'

export interface RunningProcess {
  readonly pid: number
  readonly parent: number
  /** Tells the process from a later one with the same ID. */
  readonly started: string
  /** Known only from /proc. */
  readonly session?: number
}

/** Leaves out zombies, which hold no port or file any more. @throws {CommandError} */
export async function listProcesses(): Promise<RunningProcess[]> {
  if (!existsSync('/proc/self/stat')) return listWithPs()
  return readdirSync('/proc').flatMap((name) => {
    const stat = /^\d+$/.test(name) ? readProcFile(Number(name), 'stat') : ''
    // The fields from the third on, as in proc(5). The second is the program's name, which may have any character.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const field = (number: number): string => fields[number - 3] ?? ''
    const hasEnded = stat === '' || (['Z', 'X'].includes(field(3)) && Number(field(20)) <= 1)
    return hasEnded
      ? []
      : { pid: Number(name), parent: Number(field(4)), session: Number(field(6)), started: field(22) }
  })
}

/** Whether the process was started with this `NAME=value`. */
export function hasVariable(pid: number, assignment: string): boolean {
  return readProcFile(pid, 'environ').split('\0').includes(assignment)
}

/** During execve, /proc shows neither arguments nor environment. */
export function isChangingProgram(pid: number): boolean {
  return readProcFile(pid, 'cmdline') === '' && existsSync(`/proc/${pid}`)
}

/** @throws {CommandError} */
export async function listWithPs(): Promise<RunningProcess[]> {
  const columns = ['pid=', 'ppid=', 'stat=', 'lstart='].flatMap((column) => ['-o', column])
  const { failure, stdout } = await run('ps', ['-A', ...columns], { env: { PATH: '/bin:/usr/bin' } })
  if (failure !== undefined)
    throw new CommandError('exec-not-stopped', `cannot list the program's processes: ps ${failure}`)
  return [...stdout.matchAll(/^ *(\d+) +(\d+) +[^Z ]\S* +(.+)$/gm)].map(([, pid, parent, started = '']) => ({
    pid: Number(pid),
    parent: Number(parent),
    started,
  }))
}
