/** Runs a part of `npm run soak`, the endurance test, for as long as its arguments say. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'

const main = join(import.meta.dirname, '../../soak/main.mjs')

/** @throws Error with all its output when it fails */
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
