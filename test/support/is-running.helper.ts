import { spawnSync } from 'node:child_process'

/** False for a zombie too, which stays for ever in a container whose first process reaps none. */
export function isRunning(pid: number): boolean {
  return /^\s*[^Z\s]/.test(spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout)
}
