/** Starts one Vault or OpenBao process from a folder's `server.hcl`, and waits until it logs that it has started. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, createReadStream, fstatSync, openSync } from 'node:fs'
import { basename, join } from 'node:path'
import { requireUnix } from '../../base/system/platform.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'

const TIMEOUT_MS = 90_000
const STARTED = 'server started!'

export interface NodeStart extends ProcessEnvOptions {
  /** The path of the binary, or a command line to which the server's arguments are appended. */
  readonly program: string | readonly string[]
  /**
   * The absolute path of the working directory, which must contain `server.hcl`. Starting the node adds `data/`,
   * `logs/` and `server.pid`.
   */
  readonly folder: string
  /** If true, the node outlives this process. Otherwise the node is killed when this process exits for any reason. */
  readonly detached?: boolean
  /**
   * The node's environment variables. The node inherits no variable except PATH, because `BAO_*` and `VAULT_*` would
   * override the configuration file.
   */
  readonly env?: Readonly<Record<string, string>>
}

export interface NodeProcess {
  /** Kills the node, and resolves when it has exited. */
  kill(): Promise<void>
}

/**
 * A shell script that ties the server's lifetime to Plenum's. It starts a background watcher and then execs the server.
 * When stdin closes, the watcher kills the process group.
 */
const TIED = 'exec 3<&0; (cat <&3; kill -9 0) & exec "$@"'

/** Starts the node. @throws {CommandError} with the server's last error if it does not start */
export async function startNode(options: NodeStart): Promise<NodeProcess> {
  const { program, folder, detached = false, env } = options
  requireUnix('starting Vault or OpenBao')
  for (const name of ['data', 'logs']) makePrivateFolder(join(folder, name))
  const logFile = join(folder, 'logs', 'server.log')
  const log = openSync(logFile, 'a', 0o600)
  const start = fstatSync(log).size
  const command = [program, 'server', configFlag(folder)].flat()
  const child = spawn('/bin/sh', ['-c', detached ? 'exec "$@"' : TIED, 'sh', ...command], {
    cwd: folder,
    env: { PATH: processEnvOf(options)['PATH'], HOME: folder, ...env },
    stdio: [detached ? 'ignore' : 'pipe', log, log],
    detached: true,
  })
  closeSync(log)
  await once(child, 'spawn')
  const ended = once(child, 'exit')
  const kill = async (): Promise<void> => {
    child.ref()
    child.kill('SIGKILL')
    await ended
  }
  try {
    writePrivateFile(join(folder, 'server.pid'), `${child.pid}\n`)
    const readState = async () => ({
      hasExited: child.exitCode !== null || child.signalCode !== null,
      output: (await createReadStream(logFile, { start, encoding: 'utf8' }).toArray()).join('').trim(),
    })
    const { hasExited, output } = await waitUntil(
      { waitMs: TIMEOUT_MS, intervalMs: 50 },
      readState,
      (state) => state.hasExited || state.output.includes(STARTED),
    )
    if (hasExited || !output.includes(STARTED)) {
      const lastError = output.match(/^error.*/gim)?.join(' ') ?? output.split('\n').at(-1)
      const why = output === '' ? 'it logged nothing, so its disk may be full' : lastError
      throw new CommandError('cluster-node-not-started', `${basename(folder)} failed to start: ${why}`, {
        hint: `check ${shown(logFile)}, then run the command again`,
      })
    }
  } catch (error) {
    await kill()
    throw error
  }
  if (detached) child.unref()
  return { kill }
}

/**
 * Returns the server's `-config` argument. Plenum also looks for this argument in a process's command line, to
 * recognise a running node.
 */
export function configFlag(folder: string): string {
  return `-config=${join(folder, 'server.hcl')}`
}
