/**
 * Records the CPU time of each test file for `scripts/test-reporter.mjs`. On Linux it includes the programs that the
 * file starts, except for those that detach and for containers.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { afterAll } from 'vitest'

/** /proc counts in hundredths of a second, whatever the kernel's own tick is. */
const TICK_MS = 10

const atStart = cpuMs()
// oxlint-disable-next-line no-empty-pattern -- vitest requires a pattern here
afterAll(({}, file) => {
  Object.assign(file.meta, { cpuMs: Math.max(0, cpuMs() - atStart) })
})

function cpuMs(): number {
  if (!existsSync('/proc/self/stat')) {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1000
  }
  const processes = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap(readProcess)
  const ticksOf = (pid: number): number =>
    processes.reduce((sum, one) => sum + (one.pid === pid ? one.ticks : one.parent === pid ? ticksOf(one.pid) : 0), 0)
  return ticksOf(process.pid) * TICK_MS
}

/** `ticks` includes the children that have exited. Returns nothing if the process is gone or hidden. */
function readProcess(pid: string) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0)
    return [{ pid: Number(pid), parent: Number(fields[1]), ticks }]
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EPERM', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return []
    throw error
  }
}
