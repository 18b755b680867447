/** Runs one part of the endurance test `npm run soak`, for the duration that the arguments specify. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'

const main = join(import.meta.dirname, '../../soak/main.mjs')

/** Runs the soak test and returns its report and progress output. Throws an error with all output if it fails. */
export function soak(...args: readonly string[]): Promise<{ readonly report: string; readonly progress: string }> {
  const child = spawn(process.execPath, [main, ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
  let report = ''
  let progress = ''
  child.stdout.on('data', (chunk: Buffer) => {
    report += chunk.toString()
  })
  child.stderr.on('data', (chunk: Buffer) => {
    progress += chunk.toString()
  })
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code, signal) => {
      if (code === 0) resolve({ report, progress })
      else reject(new Error(`soak ${args.join(' ')} ended with ${code ?? signal}:\n${progress}\n${report}`))
    })
  })
}
