/**
 * `up --detach`: starts the same command again as a process in a session of its own. That child tells its parent over
 * the IPC channel its warnings, and then what it did or why it failed. The parent waits for that, or for the child's end.
 */
import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { CommandError, describeFailure, type Problem, ProblemsError } from '../../../base/findings/failure.ts'
import type { Observer, OperationEvent } from '../../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { prepareHome } from '../../../core/runtime/store-location.ts'
import type { UpReport } from '../../../core/reconcile/up-report.ts'

/** What the child sends: any warnings, then one of the others. */
type UpMessage =
  | { readonly plenum: 'warning'; readonly event: OperationEvent }
  | { readonly plenum: 'up'; readonly report: UpReport }
  | { readonly plenum: 'failed'; readonly problems: readonly Problem[] }

export interface Detached {
  readonly pid: number
  readonly report: UpReport
}

/** The file that starts the command line: `main.ts` in the sources, `main.js` in the built package. */
const MAIN = fileURLToPath(
  new URL(`../../../cli/main.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url),
)

/** @throws {CommandError} when the child ended before it was ready. */
export async function startDetached(hub: OpenHub, screen: Screen, options: readonly string[]): Promise<Detached> {
  prepareHome(hub)
  const log = openSync(hub.run.serverLog, 'w', 0o600)
  const args = ['up', '--hub', hub.hub.folder, '-e', hub.environment, '--no-color', '--report-to-parent', ...options]
  const child = spawn(process.execPath, [...process.execArgv, MAIN, ...args], {
    env: screen.io.env,
    detached: true,
    stdio: ['ignore', log, log, 'ipc'],
  })
  closeSync(log)
  return interruptible(
    (signal) =>
      new Promise<Detached>((resolve, reject) => {
        signal.addEventListener('abort', () => {
          child.kill('SIGTERM')
          reject(signal.reason)
        })
        child.on('error', reject)
        child.on('message', (message) => {
          if (!isUpMessage(message) || child.pid === undefined) return
          if (message.plenum === 'warning') return screen.tell(message.event)
          child.removeAllListeners()
          child.disconnect()
          child.unref()
          if (message.plenum === 'up') resolve({ pid: child.pid, report: message.report })
          else reject(new ProblemsError(message.problems))
        })
        child.on('exit', (status, signalName) => reject(failed(hub, status ?? signalName)))
      }),
  )
}

/** The child's observer. Its own output goes to a log, so the parent shows the warnings while it waits. */
export function warningParent(own: Observer): Observer {
  return {
    tell(event) {
      own.tell(event)
      // The callback takes the error if the parent has just ended. The warning is in the log then.
      if (event.kind === 'warning' && process.connected)
        process.send?.({ plenum: 'warning', event } satisfies UpMessage, undefined, undefined, () => undefined)
    },
  }
}

/** Called by the child when it is ready. Does nothing if the parent has ended. */
export function reportToParent(report: UpReport): Promise<void> {
  return send({ plenum: 'up', report })
}

/** Called by the child when it failed before that. */
export function reportFailureToParent(error: unknown): Promise<void> {
  return send({ plenum: 'failed', problems: describeFailure(error).problems })
}

function send(message: UpMessage): Promise<void> {
  return new Promise((resolve) => {
    if (process.send === undefined || !process.connected) return resolve()
    process.send(message, undefined, undefined, () => {
      if (process.connected) process.disconnect()
      resolve()
    })
  })
}

function isUpMessage(message: unknown): message is UpMessage {
  return typeof message === 'object' && message !== null && 'plenum' in message
}

function failed({ run }: OpenHub, how: number | string | null): CommandError {
  return new CommandError('up-detached-failed', `the server ended (${how ?? 'unknown'}) before it was ready`, {
    hint: `see what it wrote to ${shown(run.serverLog)}`,
  })
}
