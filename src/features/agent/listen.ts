/** Takes the agent's address: a port on 127.0.0.1, or a Unix socket, also one that a killed agent has left. */
import { once } from 'node:events'
import { chmodSync, lstatSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, type Server } from 'node:net'
import { resolve } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'

export interface AgentPlace {
  /** Default: the role's port in plenum.yaml. */
  readonly port?: number | undefined
  /** A Unix socket in place of the port. */
  readonly socket?: string | undefined
  /** Default: 0o600. */
  readonly socketMode?: number | undefined
}

/** Systems cut a longer path off, macOS first. */
const MAX_SOCKET_LENGTH = 103

/** Returns the address as VAULT_ADDR takes it. */
export async function listen(server: Server, { port, socket, socketMode = 0o600 }: AgentPlace): Promise<string> {
  try {
    if (socket !== undefined) return await listenOnSocket(server, socket, socketMode)
    await once(server.listen(port, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const why = code === 'EADDRINUSE' ? 'it is taken, perhaps by an agent that runs already' : message
    throw new CommandError('agent-address', `cannot listen on ${socket ?? `127.0.0.1:${port}`}: ${why}`, {
      hint: 'free it, or choose another address with --port or --socket',
      cause,
    })
  }
}

async function listenOnSocket(server: Server, path: string, mode: number): Promise<string> {
  if (Buffer.byteLength(path) > MAX_SOCKET_LENGTH) throw new Error(`the path has more than ${MAX_SOCKET_LENGTH} bytes`)
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true && (await isDead(path))) rmSync(path)
  // Nobody else may connect before the socket has its mode.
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
