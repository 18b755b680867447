/**
 * Starts long-running processes for tests. Each runs in its own process group, so that its children are stopped with
 * it, even if the test process exits early.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import { setTimeout as wait } from 'node:timers/promises'

export interface Child {
  readonly process: ChildProcessByStdio<Writable, Readable, Readable>
  /** Returns the tail of the process's stderr, combined with its stdout unless the test reads stdout itself. */
  said(): string
  /** Sends SIGTERM to the process group, then SIGKILL after ten seconds. Resolves to the exit status. */
  stop(): Promise<number | null>
}

export interface ChildOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
  /** Whether the test reads stdout itself. Otherwise stdout is captured together with stderr. */
  readonly reads?: boolean
}

export function startChild(command: string, args: readonly string[], options: ChildOptions = {}): Child {
  const { env = {}, cwd, reads = false } = options
  const child = spawn(command, args, {
    env: { PATH: process.env['PATH'] ?? '', ...env },
    cwd,
    stdio: 'pipe',
    detached: true,
  })
  let said = ''
  const keep = (chunk: Buffer): void => {
    said = `${said}${String(chunk)}`.slice(-20_000)
  }
  child.stderr.on('data', keep)
  if (!reads) child.stdout.on('data', keep)
  const ended = new Promise<number | null>((resolve) => {
    child.once('error', (error) => {
      said += error.message
      resolve(null)
    })
    child.once('close', resolve)
  })
  const signal = (name: NodeJS.Signals): void => {
    if (child.pid === undefined) return
    try {
      process.kill(-child.pid, name)
    } catch (error) {
      // ESRCH means that every process in the group has already exited.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
  const atExit = (): void => signal('SIGKILL')
  process.once('exit', atExit)
  return {
    process: child,
    said: () => said,
    async stop() {
      signal('SIGTERM')
      const timer = setTimeout(atExit, 10_000)
      const status = await ended
      clearTimeout(timer)
      signal('SIGKILL')
      process.off('exit', atExit)
      return status
    },
  }
}

/** Polls `ask` until it returns a value. Returns `undefined` after `timeoutMs`. */
export async function until<T>(
  ask: () => Promise<T | undefined>,
  { everyMs, timeoutMs }: { readonly everyMs: number; readonly timeoutMs: number },
): Promise<T | undefined> {
  const end = performance.now() + timeoutMs
  for (;;) {
    const answer = await ask()
    if (answer !== undefined) return answer
    if (performance.now() >= end) return undefined
    await wait(everyMs)
  }
}
