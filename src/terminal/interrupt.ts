/**
 * Handles Ctrl-C and similar signals. The first signal stops running work at a safe point. A second signal exits
 * immediately, which is also safe because every write is atomic.
 */
import { setMaxListeners } from 'node:events'
import { CommandError } from '../base/findings/failure.ts'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** 128 + SIGINT, following the shell convention. */
const STATUS_INTERRUPTED = 130

export interface Interruption {
  /** Aborts on the first signal, with an 'interrupted' CommandError as the reason. */
  readonly signal: AbortSignal
  /** Resolves on the first signal. */
  readonly arrived: Promise<void>
  /** Stops listening to the signals. */
  release(): void
}

/**
 * Starts listening for signals. By default, SIGHUP interrupts the command like the other signals. A server can pass
 * `onHangup` to reopen its logs on SIGHUP instead.
 */
export function watchInterruption(
  process: NodeJS.EventEmitter & { exit(status: number): never } = globalThis.process,
  onHangup?: () => void,
): Interruption {
  const controller = new AbortController()
  // Turn off Node's leak warning for more than ten listeners. Every running request listens to this signal, so many
  // listeners are normal.
  setMaxListeners(0, controller.signal)
  const { promise: arrived, resolve: tell } = Promise.withResolvers<void>()
  const onSignal = (): void => {
    if (controller.signal.aborted) process.exit(STATUS_INTERRUPTED)
    controller.abort(new CommandError('interrupted', 'interrupted', { hint: 'run the command again to resume' }))
    tell()
  }
  const listeners = SIGNALS.map((name) => [name, name === 'SIGHUP' ? (onHangup ?? onSignal) : onSignal] as const)
  for (const [name, listener] of listeners) process.on(name, listener)
  return {
    signal: controller.signal,
    arrived,
    release() {
      for (const [name, listener] of listeners) process.off(name, listener)
    },
  }
}

/** Runs work that can be interrupted. The signals are handled only while it runs. */
export async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interruption = watchInterruption()
  try {
    return await work(interruption.signal)
  } finally {
    interruption.release()
  }
}
