/**
 * Starts a real Airflow process that looks up secrets through its VaultBackend, one at a time. Each result is what a
 * task in that Airflow would get at that moment.
 */
import { createInterface } from 'node:readline'
import { join } from 'node:path'
import type { Json } from '../../src/base/sensitive/index.ts'
import { type AirflowLine, environmentOf, pythonOf } from './airflow.helper.ts'
import { type Child, startChild } from './child.helper.ts'

export interface Backend {
  readonly pid: number
  /** Returns the value in found.py's format, or `null` if it is not found. Do not call it concurrently. */
  ask(kind: 'connection' | 'variable', id: string): Promise<Json>
  stop(): Promise<void>
}

/** Starts the lookup process. `sourced` is an env file that a shell sources first. */
export async function startBackend(
  line: AirflowLine,
  { home, sourced }: { readonly home: string; readonly sourced: string },
): Promise<Backend> {
  const command = [pythonOf(line), join(import.meta.dirname, 'ask_backend.py')]
  const child = startChild('sh', ['-c', 'set -a; . "$0"; set +a; exec "$@"', sourced, ...command], {
    cwd: home,
    reads: true,
    env: environmentOf(home),
  })
  return backendOf(line, child)
}

/** Wraps a running ask_backend.py process as a Backend. `child` must have been started with `reads: true`. */
export async function backendOf(line: AirflowLine, child: Child): Promise<Backend> {
  const lines = createInterface({ input: child.process.stdout })[Symbol.asyncIterator]()
  const next = async (): Promise<Json> => {
    const { value, done } = await lines.next()
    if (done === true) throw new Error(`the process of Airflow ${line} ended: ${child.said().slice(-2000)}`)
    return JSON.parse(value) as Json
  }
  const { backend } = (await next()) as { readonly backend: string }
  if (backend !== 'VaultBackend') throw new Error(`the first secrets backend of Airflow ${line} is ${backend}`)
  return {
    pid: Number(child.process.pid),
    ask(kind, id) {
      child.process.stdin.write(`${JSON.stringify({ kind, id })}\n`)
      return next()
    },
    async stop() {
      await child.stop()
    },
  }
}
