/** Describes the agent's systemd unit and the folders that its sandbox requires. */
import { createHash } from 'node:crypto'
import { statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { addTokenHint } from '../../core/credentials/agent-token.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import type { ServiceJob } from '../../core/schedule/write.ts'
import { type AgentStartOptions, findAgent } from './run.ts'
import { keyFolder } from './store-file.ts'
import { currentToken } from './token.ts'

export function prepareAgentService(choice: AgentStartOptions): ServiceJob {
  const { folder, file, port } = findAgent(choice)
  const socket = choice.socket === undefined ? undefined : resolve(choice.socket)
  if (socket === undefined && currentToken(folder, file) === undefined)
    throw new CommandError('agent-loopback', `the service was not written, because ${folder} has no agent_token`, {
      hint: addTokenHint(),
    })
  const socketFolder = socket === undefined ? undefined : dirname(socket)
  const runtimeFolder = socketFolder === undefined ? undefined : runtimeFolderOf(socketFolder)
  const needed = socketFolder === undefined || runtimeFolder !== undefined ? [] : [socketFolder]
  for (const path of needed)
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true)
      throw usageError(`the socket's folder ${path} does not exist`, 'create it, or choose a folder under /run')
  const own = [resolve(choice.store ?? folder), keyFolder(processEnvOf(choice))]
  // Including the address makes the unit name unique, because only one agent can listen on an address.
  const address = socket === undefined ? port : createHash('sha256').update(socket).digest('hex').slice(0, 6)
  return {
    name: `agent-${file.role.replace(/^plenum-/, '')}-${address}`,
    summary: `Serve the secrets of ${file.role}`,
    writable: [...new Set([...own, ...needed])],
    reads: [resolve(folder), ...(file.platform === undefined ? [] : [file.platform.tokenFile])],
    newFolders: own.filter((path) => statSync(path, { throwIfNoEntry: false }) === undefined),
    runtimeFolder,
    port: socket === undefined ? port : undefined,
  }
}

/**
 * Returns the path of `folder` relative to /run, so that systemd can recreate the folder after each reboot. Returns
 * undefined for a folder outside /run. Also returns undefined for another user's folder, because systemd would change
 * its owner.
 */
function runtimeFolderOf(folder: string): string | undefined {
  const stat = statSync(folder, { throwIfNoEntry: false })
  return stat === undefined || stat.uid === process.getuid?.()
    ? /^\/run\/(?!user\/)([^:]+)$/.exec(folder)?.[1]
    : undefined
}
