/**
 * Implements `plenum up --detach` by running `plenum up` as a detached child process. Over IPC, the child sends any
 * warnings, followed by either a report or an error. The parent waits for that last message, or for the child to exit.
 */
import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { CommandError, describeFailure, type Problem, ProblemsError } from '../../../base/findings/failure.ts'
import type { Observer, OperationEvent } from '../../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { prepareStart } from '../../../core/runtime/embedded/turn.ts'
import type { UpReport } from '../../../core/reconcile/up-report.ts'

/** A message from the child to the parent. Any warnings come first, followed by one `up` or `failed` message. */
type UpMessage =
  | { readonly plenum: 'warning'; readonly event: OperationEvent }
  | { readonly plenum: 'up'; readonly report: UpReport }
  | { readonly plenum: 'failed'; readonly problems: readonly Problem[] }

export interface Detached {
  readonly pid: number
  readonly report: UpReport
}

/** The CLI entry point: `main.ts` in the sources, `main.js` in the built package. */
const MAIN = fileURLToPath(
  new URL(`../../../cli/main.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url),
)

/**
 * Starts the server in a background process and waits until it is ready.
 * @throws {CommandError} if the child exits before it is ready
 */
export async function startDetached(hub: OpenHub, screen: Screen, options: readonly string[]): Promise<Detached> {
  await prepareStart(hub, { observer: screen })
  const log = openSync(hub.run.serverLog, 'w', 0o600)
  const args = ['up', '-e', hub.environment, '--no-color', '--report-to-parent', ...options]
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

/**
 * Wraps the child process's observer so that warnings are also sent to the parent. Otherwise they would appear only in
 * the child's log file.
 */
export function withWarningsToParent(own: Observer): Observer {
  return {
    tell(event) {
      own.tell(event)
      // If the parent has just exited, sending fails and the callback ignores the error. The warning is still written
      // to the log.
      if (event.kind === 'warning' && process.connected)
        process.send?.({ plenum: 'warning', event } satisfies UpMessage, undefined, undefined, () => undefined)
    },
  }
}

/** Called by the child when it is ready. Does nothing if the parent has exited. */
export function reportToParent(report: UpReport): Promise<void> {
  return send({ plenum: 'up', report })
}

/** Called by the child if it fails before it is ready. */
export function reportFailureToParent(error: unknown): Promise<void> {
  return send({ plenum: 'failed', problems: describeFailure(error).problems })
}

function send(message: UpMessage): Promise<void> {
  return new Promise((resolve) => {
    if (process.send === undefined || !process.connected) return resolve()
    process.send(message, undefined, undefined, () => {
      if (process.connected) process.disconnect?.()
      resolve()
    })
  })
}

function isUpMessage(message: unknown): message is UpMessage {
  return typeof message === 'object' && message !== null && 'plenum' in message
}

function failed({ run }: OpenHub, how: number | string | null): CommandError {
  return new CommandError('up-detached-failed', `the server exited (${how ?? 'unknown'}) before it was ready`, {
    hint: `check the log at ${shown(run.serverLog)}`,
  })
}
