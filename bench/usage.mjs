/**
 * Measures the CPU time and memory of a process that loads this file with `--import`. On exit, writes both to the file
 * specified by BENCH_USAGE.
 */
import { writeFileSync } from 'node:fs'

const file = process.env.BENCH_USAGE
delete process.env.BENCH_USAGE
process.once('exit', () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
  writeFileSync(file, JSON.stringify({ cpuSeconds: (userCPUTime + systemCPUTime) / 1e6, peakMegabytes: maxRSS / 1024 }))
})
