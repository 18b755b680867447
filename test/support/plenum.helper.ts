/**
 * Runs the built `plenum` command. `runPlenum` reuses a process across commands, which is much cheaper than starting a
 * new one. `startPlenum` starts a new process, for tests of the process itself: signals, terminals, users, limits and
 * leaks.
 */
import { type ChildProcess, fork, spawn, type StdioOptions } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, fstatSync, ftruncateSync, openSync, readSync, unlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const PLENUM_MAIN: string = join(import.meta.dirname, '../../dist/cli/main.js')

/**
 * Stops V8 from optimising undici's HTTP parser, a WebAssembly module, in workers and reused processes. A command's own
 * process gets no flags, because V8 would then reject the bytecode that users run.
 */
export const NODE_FLAGS: string[] = ['--liftoff-only']

/** The command that starts `plenum`, quoted for use in a shell script. */
export const PLENUM_IN_SHELL: string = [process.execPath, PLENUM_MAIN].map((word) => `"${word}"`).join(' ')

export interface Ran {
  /** The exit status, or `null` if a signal killed the process. */
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

export interface RunOptions {
  readonly cwd?: string | undefined
  /** The complete environment. Only PATH is inherited, and it can be overridden here. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
  /** Standard input. Default: empty. */
  readonly input?: string | Uint8Array | undefined
}

export interface StartOptions extends RunOptions {
  /** A wrapper command that starts Node, such as `setpriv` with its arguments. */
  readonly through?: readonly string[] | undefined
  /** Options for Node itself. */
  readonly node?: readonly string[] | undefined
  /** Default: pipes, with stdin closed after `input` is written. */
  readonly stdio?: StdioOptions | undefined
}

export interface Started {
  readonly child: ChildProcess
  /** Standard output so far. */
  stdout(): string
  /** Standard error so far. */
  stderr(): string
  readonly ended: Promise<Ran>
}

function environmentOf(env: RunOptions['env']): Record<string, string> {
  const all = Object.entries({ PATH: process.env['PATH'], ...env })
  return Object.fromEntries(all.filter((entry): entry is [string, string] => entry[1] !== undefined))
}

/** Starts `plenum` in a new process. */
export function startPlenum(args: readonly string[], options: StartOptions = {}): Started {
  const { cwd, env, input, through = [], node = [], stdio } = options
  const [program = '', ...words] = [...through, process.execPath, ...node, PLENUM_MAIN, ...args]
  const child = spawn(program, words, {
    cwd,
    env: environmentOf(env),
    stdio: stdio ?? [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  })
  const printed = { stdout: '', stderr: '' }
  child.stdout?.setEncoding('utf8').on('data', (text: string) => (printed.stdout += text))
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (printed.stderr += text))
  const ended = new Promise<Ran>((resolve, reject) => {
    child.on('error', reject)
    child.on('close', (status) => resolve({ status, ...printed }))
    // A command may exit without reading its input.
    child.stdin?.on('error', (error: NodeJS.ErrnoException) => error.code === 'EPIPE' || reject(error))
  })
  if (input !== undefined) child.stdin?.end(input)
  return { child, stdout: () => printed.stdout, stderr: () => printed.stderr, ended }
}

/** A reusable process that waits for commands, and the files that receive its stdout and stderr. */
interface Warm {
  readonly child: ChildProcess
  /** The NODE_OPTIONS that the process was started with. */
  readonly nodeOptions: string | undefined
  readonly stdout: number
  readonly stderr: number
}

/**
 * Idle processes, most recently used first. They are shared by all test files in this process and exit when it does.
 */
const idle: Warm[] = []
const MAX_IDLE = 3

/** Variables that Node or OpenSSL read only at startup. A command that is passed one of them runs in a new process. */
const READ_AT_START = /^(?:NODE_(?!OPTIONS$)|UV_|SSL_|OPENSSL_|LD_)/

/**
 * Runs a command to completion. The result includes the output of programs that the command starts, but those programs
 * do not receive `input`. Throws if the command returns but leaves a handle open that would keep its process from
 * exiting.
 */
export async function runPlenum(args: readonly string[], options: RunOptions = {}): Promise<Ran> {
  const env = environmentOf(options.env)
  if (Object.keys(env).some((name) => READ_AT_START.test(name))) return startPlenum(args, options).ended
  const warm = takeWarm(env['NODE_OPTIONS'])
  const { child } = warm
  try {
    const late = drain(warm.stdout) + drain(warm.stderr)
    if (late !== '') throw new Error(`an earlier command wrote output after it exited: ${late}`)
    const status = await ask(child, { args, cwd: options.cwd ?? process.cwd(), env, input: options.input ?? '' })
    const ran = { status, stdout: drain(warm.stdout), stderr: drain(warm.stderr) }
    if (child.connected) idle.unshift(warm)
    else discard(warm)
    for (const spare of idle.splice(MAX_IDLE)) discard(spare)
    return ran
  } catch (error) {
    discard(warm)
    throw error
  }
}

function takeWarm(nodeOptions: string | undefined): Warm {
  const index = idle.findIndex((warm) => warm.nodeOptions === nodeOptions)
  const [found] = index < 0 ? [] : idle.splice(index, 1)
  return found ?? startWarm(nodeOptions)
}

function startWarm(nodeOptions: string | undefined): Warm {
  const [stdout, stderr] = [namelessFile(), namelessFile()]
  const child = fork(join(import.meta.dirname, 'warm-plenum.mjs'), [PLENUM_MAIN], {
    env: { NODE_OPTIONS: nodeOptions },
    execArgv: NODE_FLAGS,
    serialization: 'advanced',
    stdio: ['ignore', stdout, stderr, 'ipc'],
  })
  child.unref()
  return { child, nodeOptions, stdout, stderr }
}

function discard({ child, stdout, stderr }: Warm): void {
  child.kill('SIGKILL')
  for (const file of [stdout, stderr]) closeSync(file)
}

type Answer = { readonly status: number } | { readonly open: readonly string[] }

/**
 * Sends a command to the process and returns its exit status. If the command crashes the process or calls
 * `process.exit`, returns the process's exit status.
 */
async function ask(child: ChildProcess, command: RunOptions & { args: readonly string[] }): Promise<number | null> {
  child.ref()
  child.channel?.ref()
  try {
    return await new Promise((resolve, reject) => {
      child.on('error', reject)
      child.on('close', resolve)
      child.on('message', (answer: Answer) => {
        if ('status' in answer) resolve(answer.status)
        else reject(new Error(`plenum ${command.args[0]} returned and left open: ${answer.open.join(', ')}`))
      })
      child.send(command)
    })
  } finally {
    for (const event of ['error', 'close', 'message']) child.removeAllListeners(event)
    child.unref()
    child.channel?.unref()
  }
}

/**
 * Opens an unlinked temporary file for output. Unlike a pipe, a file contains all output by the time the command's
 * result arrives.
 */
function namelessFile(): number {
  const path = join(tmpdir(), `plenum-output-${randomUUID()}`)
  const file = openSync(path, 'ax+', 0o600)
  unlinkSync(path)
  return file
}

function drain(file: number): string {
  const bytes = Buffer.alloc(fstatSync(file).size)
  readSync(file, bytes, 0, bytes.length, 0)
  ftruncateSync(file)
  return bytes.toString()
}
