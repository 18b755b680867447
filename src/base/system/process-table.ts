/** Lists running processes using /proc, or `ps` on systems without /proc. */
import { existsSync, readdirSync } from 'node:fs'
import { requireUnix } from './platform.ts'
import { CommandError } from '../findings/failure.ts'
import { run } from './run.ts'
import { readProcessStatus, readProcFile } from './proc.ts'

export interface RunningProcess {
  readonly pid: number
  readonly parent: number
  /** The start time, which distinguishes this process from a later one with the same PID. */
  readonly started: string
  /** The session ID. Only available on systems with /proc. */
  readonly session?: number
}

/**
 * Lists running processes. Omits zombies, which no longer hold ports or files, and kernel threads, which have no command
 * line and so look like a process in the middle of execve.
 * @throws {CommandError}
 */
export async function listProcesses(): Promise<RunningProcess[]> {
  if (!existsSync('/proc/self/stat')) return listWithPs()
  return readdirSync('/proc').flatMap((name) => {
    const status = /^\d+$/.test(name) ? readProcessStatus(Number(name)) : undefined
    if (status === undefined || status.hasEnded || status.isKernelThread) return []
    return { pid: Number(name), parent: status.parent, session: status.session, started: status.started }
  })
}

/** Checks whether the process was started with the given `NAME=value` in its environment. */
export function hasVariable(pid: number, assignment: string): boolean {
  return readProcFile(pid, 'environ').split('\0').includes(assignment)
}

/**
 * Checks whether the process is in the middle of execve. During execve, /proc shows neither the process's arguments nor
 * its environment.
 */
export function isChangingProgram(pid: number): boolean {
  return readProcFile(pid, 'cmdline') === '' && existsSync(`/proc/${pid}`)
}

/** @throws {CommandError} */
export async function listWithPs(): Promise<RunningProcess[]> {
  requireUnix("stopping a program's processes")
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
