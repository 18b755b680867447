/** Opens the listening socket of the web UI. Timeouts keep a slow or idle client from holding a connection forever. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { readBytes } from '../../base/text/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { UiAddress } from '../../core/runtime/ui-address.ts'

const LIMITS = { headersTimeout: 10_000, requestTimeout: 30_000, connectionsCheckingInterval: 2000 }
const MAX_CONNECTIONS = 1024
const MAX_SILENCE_MS = 120_000

interface Listening {
  readonly server: Server
  readonly port: number
  /** Stops listening and closes all connections immediately. */
  readonly close: () => Promise<void>
}

/**
 * How many consecutive ports to try before picking a random one. A predictable port lets open browser tabs keep their
 * sessions when `plenum ui` restarts.
 */
const NEARBY_PORTS = 10

/**
 * Listens on the specified port. If that port is in use, tries the next few ports and then any free port.
 * @throws {CommandError}
 */
export async function listenNear(place: UiAddress, skipped = 0): Promise<Listening> {
  if (skipped === NEARBY_PORTS) return listenAt({ ...place, port: 0 })
  return listenAt({ ...place, port: place.port + skipped }).catch((error: unknown) => {
    if (!(error instanceof CommandError && error.code === 'listen-port-taken')) throw error
    return listenNear(place, skipped + 1)
  })
}

/** @throws {CommandError} */
export async function listenAt({ host, port, tls }: UiAddress): Promise<Listening> {
  const server = tls === undefined ? createServer(LIMITS) : withTls(tls)
  server.maxConnections = MAX_CONNECTIONS
  server.timeout = MAX_SILENCE_MS
  // Track the sockets here, because `closeAllConnections` misses those that are still in the TLS handshake.
  const sockets = new Set<Socket>()
  server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))))
  try {
    await once(server.listen(port, host), 'listening')
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const isTaken = code === 'EADDRINUSE'
    throw new CommandError(
      isTaken ? 'listen-port-taken' : 'listen-refused',
      `cannot listen on ${host}:${port}: ${isTaken ? 'the port is in use' : message}`,
      { hint: 'choose another port with --port or --listen; --port 0 picks a free one', cause },
    )
  }
  const close = async (): Promise<void> => {
    const closed = once(server.close(), 'close')
    for (const socket of sockets) socket.destroy()
    await closed
  }
  return { server, port: (server.address() as AddressInfo).port, close }
}

function withTls(files: NonNullable<UiAddress['tls']>): Server {
  try {
    const [cert, key] = [readBytes(files.cert), readBytes(files.key)]
    return createTlsServer({ ...LIMITS, cert, key, minVersion: 'TLSv1.2', handshakeTimeout: LIMITS.headersTimeout })
  } catch (cause) {
    throw new CommandError(
      'listen-tls',
      `cannot use TLS certificate ${files.cert} with key ${files.key}: ${(cause as Error).message}`,
      {
        hint: 'pass a certificate and its matching key as PEM files; the key must not have a passphrase',
        cause,
      },
    )
  }
}
