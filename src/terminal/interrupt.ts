/**
 * Handles Ctrl-C and similar signals. The first signal ends running work at a safe point. The second one ends the
 * process at once, which is safe too, because every write is complete or not there.
 */
import { setMaxListeners } from 'node:events'
import { CommandError } from '../base/findings/failure.ts'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** 128 + SIGINT, as shells count it. */
const STATUS_INTERRUPTED = 130

export interface Interruption {
  /** Aborts at the first signal, with a CommandError 'interrupted' as its reason. */
  readonly signal: AbortSignal
  /** Resolves at the first signal. */
  readonly arrived: Promise<void>
  /** Stops listening to the signals. */
  release(): void
}

/**
 * `onHangup` is called at SIGHUP, which asks a server to open its logs again. Without it, SIGHUP interrupts like the
 * others.
 */
export function watchInterruption(
  process: NodeJS.EventEmitter & { exit(status: number): never } = globalThis.process,
  onHangup?: () => void,
): Interruption {
  const controller = new AbortController()
  // Every running request listens to this signal, so more than ten listeners (Node's usual limit) are no sign of a
  // leak.
  setMaxListeners(0, controller.signal)
  let tell: () => void = () => undefined
  const arrived = new Promise<void>((resolve) => {
    tell = resolve
  })
  const onSignal = (): void => {
    if (controller.signal.aborted) process.exit(STATUS_INTERRUPTED)
    controller.abort(
      new CommandError('interrupted', 'interrupted', { hint: 'run it again: it goes on where it stopped' }),
    )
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
