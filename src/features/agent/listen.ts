/** Binds the agent to a port on 127.0.0.1 or to a Unix socket. Replaces a stale socket left by a killed agent. */
import { once } from 'node:events'
import { chmodSync, lstatSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, type Server } from 'node:net'
import { resolve } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'

export interface AgentListenOptions {
  /** Default: the role's port in plenum.yaml. */
  readonly port?: number | undefined
  /** A Unix socket to listen on instead of the port. */
  readonly socket?: string | undefined
  /** Default: 0o600. */
  readonly socketMode?: number | undefined
}

/** Operating systems truncate longer socket paths. macOS has the lowest limit. */
const MAX_SOCKET_LENGTH = 103

/** Starts listening, and returns the address in VAULT_ADDR format. */
export async function listen(
  server: Server,
  { port, socket, socketMode = 0o600 }: AgentListenOptions,
): Promise<string> {
  try {
    if (socket !== undefined) return await listenOnSocket(server, socket, socketMode)
    await once(server.listen(port, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const why = code === 'EADDRINUSE' ? 'the address is already in use, possibly by another agent' : message
    throw new CommandError('agent-address', `cannot listen on ${socket ?? `127.0.0.1:${port}`}: ${why}`, {
      hint: 'stop the process that uses the address, or choose another with --port or --socket',
      cause,
    })
  }
}

async function listenOnSocket(server: Server, path: string, mode: number): Promise<string> {
  if (Buffer.byteLength(path) > MAX_SOCKET_LENGTH)
    throw new Error(`the socket path is longer than ${MAX_SOCKET_LENGTH} bytes`)
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true && (await isDead(path))) rmSync(path)
  // Restrict the umask so that no other user can connect before the socket's mode is set.
  const mask = process.umask(0o177)
  try {
    server.listen({ path })
  } finally {
    process.umask(mask)
  }
  await once(server, 'listening')
  chmodSync(path, mode)
  return `unix://${resolve(path)}`
}

function isDead(path: string): Promise<boolean> {
  return new Promise((settle) => {
    const socket = connect({ path }, () => {
      socket.destroy()
      settle(false)
    })
    socket.on('error', ({ code }: NodeJS.ErrnoException) => settle(code === 'ECONNREFUSED'))
  })
}
