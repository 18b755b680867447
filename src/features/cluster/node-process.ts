/** Starts one Vault or OpenBao process from the `server.hcl` of a folder, and waits until it says that it has started. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, createReadStream, fstatSync, openSync } from 'node:fs'
import { basename, join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'

const TIMEOUT_MS = 90_000
const STARTED = 'server started!'

export interface NodeStart extends ProcessEnvOptions {
  /** A path, or the words of a command that takes the program's arguments. */
  readonly program: string | readonly string[]
  /** Absolute. It holds `server.hcl`, is the working directory, and gets `data/`, `logs/` and `server.pid`. */
  readonly folder: string
  /** The node outlives this process. Otherwise it is killed when this process ends, however that ends. */
  readonly detached?: boolean
  /** The node inherits no other variable but PATH: `BAO_*` and `VAULT_*` would win over its file. */
  readonly env?: Readonly<Record<string, string>>
}

export interface NodeProcess {
  /** Kills the node, and resolves when it has ended. */
  kill(): Promise<void>
}

/** Becomes the server, and leaves a watcher behind that kills both when standard input closes. */
const TIED = 'exec 3<&0; (cat <&3; kill -9 0) & exec "$@"'

/** @throws {CommandError} with the server's last words if it does not come up */
export async function startNode(options: NodeStart): Promise<NodeProcess> {
  const { program, folder, detached = false, env } = options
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
      said: (await createReadStream(logFile, { start, encoding: 'utf8' }).toArray()).join('').trim(),
    })
    const { hasExited, said } = await waitUntil(
      { waitMs: TIMEOUT_MS, intervalMs: 50 },
      readState,
      (state) => state.hasExited || state.said.includes(STARTED),
    )
    if (hasExited || !said.includes(STARTED)) {
      const lastError = said.match(/^error.*/gim)?.join(' ') ?? said.split('\n').at(-1)
      const why = said === '' ? 'it logged nothing, so its disk may be full' : lastError
      throw new CommandError('cluster-node-not-started', `${basename(folder)} did not come up: ${why}`, {
        hint: `see ${shown(logFile)}, and run the command again`,
      })
    }
  } catch (error) {
    await kill()
    throw error
  }
  if (detached) child.unref()
  return { kill }
}

/** The argument by which the process of this folder is told from any other. */
export function configFlag(folder: string): string {
  return `-config=${join(folder, 'server.hcl')}`
}
