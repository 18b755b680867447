/** Runs `plenum server` in its own process. */
import type { ChildProcess } from 'node:child_process'
import { startPlenum } from './plenum.helper.ts'

const running: ChildProcess[] = []

export interface ServerProcess {
  readonly child: ChildProcess
  readonly address: string
  /** The stdout received by the time the `until` pattern matched. */
  readonly out: string
  /** Standard output so far. */
  printed(this: void): string
  /** Standard error so far. */
  log(): string
}

export interface ServerProcessOptions {
  /** Home and working directory of the server. */
  readonly folder: string
  readonly env?: Readonly<Record<string, string>>
  /** Where stderr goes. Default: a pipe that is read. */
  readonly err?: 'pipe' | number
  /** The pattern on stdout that shows that the server has started. Default: the server's startup message. */
  readonly until?: RegExp
}

/** Starts the server and waits until it is ready. Throws an error with its stderr if it exits first. */
export async function launchServer(
  args: readonly string[],
  { folder, env = {}, err = 'pipe', until = /^Api Address: .*\n/m }: ServerProcessOptions,
): Promise<ServerProcess> {
  const { child, stdout, stderr, ended } = startPlenum(['server', ...args], {
    cwd: folder,
    env: { HOME: folder, ...env },
    stdio: ['ignore', 'pipe', err],
  })
  running.push(child)
  const out = await new Promise<string>((resolve, reject) => {
    child.stdout?.on('data', () => until.test(stdout()) && resolve(stdout()))
    ended.then(({ status }) => reject(new Error(`ended with ${String(status)}: ${stderr()}`)), reject)
  })
  return { child, out, address: /Api Address: (\S+)/.exec(out)?.[1] ?? '', printed: stdout, log: stderr }
}

/** Stops a server. Returns its exit status. */
export function stopServer(child: ChildProcess): Promise<number | null> {
  return new Promise((resolve) => {
    if (child.exitCode !== null || child.signalCode !== null) {
      resolve(child.exitCode)
      return
    }
    child.on('exit', resolve)
    child.kill('SIGTERM')
  })
}

/** Stops all servers that this module started. */
export async function stopServers(): Promise<void> {
  await Promise.all(running.splice(0).map((child) => stopServer(child)))
}
