/** Runs a program to its end, without a shell. Children that outlive the call or use the terminal need `spawn`. */
import { spawn } from 'node:child_process'
import type { Readable } from 'node:stream'

export interface RunOptions {
  /** The program's whole environment. Its PATH finds the program. */
  readonly env: NodeJS.ProcessEnv
  readonly cwd?: string
  /** Standard input. Secrets go here, because other users can read arguments. */
  readonly input?: string
  /** Default: no limit. */
  readonly timeoutMs?: number
  /** The limit for each captured stream. Default: 256 MiB. */
  readonly maxBytes?: number
  readonly stdout?: 'pipe' | 'ignore'
  /** Discarded by default, because a program's errors may quote a secret. */
  readonly stderr?: 'pipe' | 'ignore' | 'inherit'
  readonly signal?: AbortSignal | undefined
}

export interface RunResult {
  /** Undefined on success. Otherwise a phrase to follow the program's name, which quotes none of its output. */
  readonly failure: string | undefined
  readonly startError: NodeJS.ErrnoException | undefined
  readonly status: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

/** How long a program has to clean up between SIGTERM and SIGKILL. */
const GRACE_MS = 5000

/** A program that exceeds a limit is stopped. A failed run is a result; an abort rejects with the signal's reason. */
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
    // Its own children may keep the pipes open.
    for (const stream of child.stdio) stream?.destroy()
  }
  const [out, err] = [capture(child.stdout, maxBytes, stop), capture(child.stderr, maxBytes, stop)]
  child.on('error', (error) => (startError ??= error))
  child.stdin?.on('error', ({ code }: NodeJS.ErrnoException) => {
    // A program may exit without reading its input.
    if (code !== 'EPIPE') failure ??= `did not get its input (${code})`
  })
  child.stdin?.end(input)
  const timer = timeoutMs === undefined ? undefined : setTimeout(stop, timeoutMs, 'took too long')
  const abort = (): void => stop('was interrupted')
  options.signal?.addEventListener('abort', abort)
  await new Promise((resolve) => child.once('close', resolve))
  clearTimeout(timer)
  options.signal?.removeEventListener('abort', abort)
  options.signal?.throwIfAborted()
  const [status, signal] = [startError === undefined ? child.exitCode : null, child.signalCode]
  if (startError !== undefined) failure = `could not be started (${startError.code})`
  if (status !== 0) failure ??= `ended with ${signal ?? `status ${status}`}`
  return { failure, startError, status, signal, stdout: out(), stderr: err() }
}

function capture(stream: Readable | null, maxBytes: number, stop: (reason: string) => void): () => string {
  const chunks: Buffer[] = []
  let size = 0
  stream?.on('data', (chunk: Buffer) => {
    size += chunk.length
    if (size > maxBytes) stop('printed too much')
    else chunks.push(chunk)
  })
  return () => Buffer.concat(chunks).toString('utf8')
}
