import { readFileSync } from 'node:fs'

/**
 * Reads a process's file from /proc on Linux. Returns an empty string if the process has exited or belongs to another
 * user.
 */
export function readProcFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return ''
    throw error
  }
}
