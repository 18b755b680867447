import { spawnSync } from 'node:child_process'

/**
 * Returns whether a process is running. Zombies do not count, because they remain forever in a container whose init
 * process does not reap them.
 */
export function isRunning(pid: number): boolean {
  return /^\s*[^Z\s]/.test(spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout)
}
