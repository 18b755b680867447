/**
 * Runs a program without a shell and waits for it to exit. Use `spawn` instead for a child that outlives the call or
 * needs the terminal.
 */
import { spawn } from 'node:child_process'
import type { Readable } from 'node:stream'

export interface RunOptions {
  /** The program's complete environment. The program is looked up on this environment's PATH. */
  readonly env: NodeJS.ProcessEnv
  readonly cwd?: string
  /** Standard input. Pass secrets here, because other users can see command-line arguments. */
  readonly input?: string
  /** The time limit for the program. Default: no limit. */
  readonly timeoutMs?: number
  /** The size limit for each captured stream. Default: 256 MiB. */
  readonly maxBytes?: number
  readonly stdout?: 'pipe' | 'ignore'
  /** Standard error is discarded by default, because a program's error messages may contain a secret. */
  readonly stderr?: 'pipe' | 'ignore' | 'inherit'
  readonly signal?: AbortSignal | undefined
}

export interface RunResult {
  /**
   * Why the run failed, or undefined on success. The text is a phrase that follows the program's name, such as "timed
   * out". It never includes the program's output.
   */
  readonly failure: string | undefined
  readonly startError: NodeJS.ErrnoException | undefined
  readonly status: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

/** How long a program has to clean up between SIGTERM and SIGKILL. */
const GRACE_MS = 5000

/**
 * Runs a program, and stops it if it exceeds the time or output limit. A failed run is reported in the result instead
 * of being thrown. An abort rejects with the signal's reason.
 */
export async function run(program: string, args: readonly string[], options: RunOptions): Promise<RunResult> {
  const { env, cwd, input, timeoutMs, maxBytes = 2 ** 28, stdout = 'pipe', stderr = 'ignore' } = options
  options.signal?.throwIfAborted()
  const child = spawn(program, args, { env, cwd, stdio: [input === undefined ? 'ignore' : 'pipe', stdout, stderr] })
  let failure: string | undefined
  let startError: NodeJS.ErrnoException | undefined
  const stop = (reason: string): void => {
    failure ??= reason
    if (child.killed) return
    child.kill()
    setTimeout(() => child.kill('SIGKILL'), GRACE_MS).unref()
    // Close the pipes, because the program's child processes could otherwise keep them open.
    for (const stream of child.stdio) stream?.destroy()
  }
  const [out, err] = [capture(child.stdout, maxBytes, stop), capture(child.stderr, maxBytes, stop)]
  child.on('error', (error) => (startError ??= error))
  child.stdin?.on('error', ({ code }: NodeJS.ErrnoException) => {
    // EPIPE is not a failure, because a program may exit without reading its input.
    if (code !== 'EPIPE') failure ??= `did not receive its input (${code})`
  })
  child.stdin?.end(input)
  const timer = timeoutMs === undefined ? undefined : setTimeout(stop, timeoutMs, 'timed out')
  const abort = (): void => stop('was interrupted')
  options.signal?.addEventListener('abort', abort)
  await new Promise((resolve) => child.once('close', resolve))
  clearTimeout(timer)
  options.signal?.removeEventListener('abort', abort)
  options.signal?.throwIfAborted()
  const [status, signal] = [startError === undefined ? child.exitCode : null, child.signalCode]
  if (startError !== undefined) failure = `could not be started (${startError.code})`
  if (status !== 0) failure ??= `exited with ${signal ?? `status ${status}`}`
  return { failure, startError, status, signal, stdout: out(), stderr: err() }
}

function capture(stream: Readable | null, maxBytes: number, stop: (reason: string) => void): () => string {
  const chunks: Buffer[] = []
  let size = 0
  stream?.on('data', (chunk: Buffer) => {
    size += chunk.length
    if (size > maxBytes) stop('produced too much output')
    else chunks.push(chunk)
  })
  return () => Buffer.concat(chunks).toString('utf8')
}
