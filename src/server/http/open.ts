/** Creates and binds the Node server. It listens only on loopback, so it needs no TLS. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { CodedError } from '../../base/findings/coded-error.ts'

export interface HttpLimits {
  /** The maximum size of a request body. */
  readonly maxBodyBytes: number
  /** The timeout for receiving a request. The same timeout then applies separately to handling it. */
  readonly requestTimeoutMs: number
  /** How long a connection may wait for its next request. */
  readonly idleTimeoutMs: number
  /** How long requests in progress may take to finish during shutdown. */
  readonly stopWithinMs: number
}

export const DEFAULT_LIMITS: HttpLimits = {
  maxBodyBytes: 32 * 1024 * 1024,
  requestTimeoutMs: 90_000,
  idleTimeoutMs: 65_000,
  stopWithinMs: 10_000,
}

export class ListenError extends CodedError<'listen-port-taken' | 'listen-refused'> {}

const HOST = '127.0.0.1'
/** The header size limit: 1 MiB, the same as in Go. */
const MAX_HEADER_BYTES = 1024 * 1024

export function createHttpServer({ requestTimeoutMs, idleTimeoutMs }: HttpLimits): Server {
  return createServer({
    maxHeaderSize: MAX_HEADER_BYTES,
    requestTimeout: requestTimeoutMs,
    headersTimeout: Math.min(60_000, requestTimeoutMs),
    connectionsCheckingInterval: Math.min(10_000, requestTimeoutMs),
    keepAliveTimeout: idleTimeoutMs,
  })
}

/** Returns the server's URL. Port 0 picks a free port. @throws {ListenError} */
export async function bind(server: Server, port: number): Promise<string> {
  try {
    await once(server.listen({ host: HOST, port }), 'listening')
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    throw code === 'EADDRINUSE'
      ? new ListenError(
          'listen-port-taken',
          `${HOST}:${port} is in use by another process: stop that process, or choose another port with --port`,
          { cause },
        )
      : new ListenError(
          'listen-refused',
          `cannot listen on ${HOST}:${port} (${code ?? message}): choose another port`,
          {
            cause,
          },
        )
  }
  const bound = server.address()
  return `http://${HOST}:${typeof bound === 'object' && bound !== null ? bound.port : port}`
}
