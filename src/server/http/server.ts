/**
 * The HTTP layer. Runs a Node server on loopback, passes each request to `answer.ts` and writes the response.
 *
 * Invariant: after a parse error, no further data on that connection is trusted (security statement S47).
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Core } from '../core/index.ts'
import { type Answer, answerOf, respondTo, type RequestRules } from './answer.ts'
import { ClientGone } from './body.ts'
import { INTERNAL_ERROR } from './direct.ts'
import type { FaultSource } from './fault.ts'
import { acceptForeignVerbs, takeForeignVerb } from './foreign-verbs.ts'
import { bind, createHttpServer, DEFAULT_LIMITS, type HttpLimits } from './open.ts'
import { NO_ERRORS, refusalFor } from './request.ts'
import { sendStream } from './stream.ts'

interface HttpOptions {
  /** Use 0 to pick a free port. */
  readonly port: number
  readonly limits?: Partial<HttpLimits> | undefined
  /** Called for unexpected errors (bugs) in the HTTP layer. The client gets a generic 500. */
  readonly onInternalError: (error: unknown) => void
  /** Injects request failures. */
  readonly testOnlyFaults?: FaultSource | undefined
}

interface HttpLayer {
  /** Such as `http://127.0.0.1:8200`. */
  readonly address: string
  /** Stops accepting connections, closes idle ones and lets requests in progress finish. */
  close(): Promise<void>
}

interface Rules extends RequestRules {
  /** During shutdown, the server closes each connection after sending a response on it. */
  isStopping: boolean
}

/** @throws {ListenError} */
export async function listen(core: Core, options: HttpOptions): Promise<HttpLayer> {
  const limits = { ...DEFAULT_LIMITS, ...options.limits }
  const rules: Rules = { limits, faults: options.testOnlyFaults, isStopping: false }
  /**
   * The latest request on each connection, which the next pipelined request waits for. Node would otherwise run
   * pipelined requests concurrently and out of order.
   */
  const answering = new WeakMap<object, Promise<void>>()
  const server = createHttpServer(limits)
  server.on('request', (message, response) => {
    const before = answering.get(message.socket)
    const answer = (): Promise<void> =>
      serve(core, message, response, rules).catch((error: unknown) => {
        if (error instanceof ClientGone) return
        const clientError = refusalFor(error)
        if (clientError === undefined) options.onInternalError(error)
        reply(response, answerOf(clientError ?? { status: 500, body: INTERNAL_ERROR }), rules)
      })
    answering.set(message.socket, before === undefined ? answer() : before.then(answer))
  })
  acceptForeignVerbs(server, refuseUnparsable)
  return {
    address: await bind(server, options.port),
    close() {
      rules.isStopping = true
      return stopServer(server, limits.stopWithinMs)
    },
  }
}

function stopServer(server: Server, withinMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const late = setTimeout(() => server.closeAllConnections(), withinMs)
    server.close((error) => {
      clearTimeout(late)
      if (error === undefined) resolve()
      else reject(error)
    })
    server.closeIdleConnections()
  })
}

async function serve(core: Core, message: IncomingMessage, response: ServerResponse, rules: Rules): Promise<void> {
  const { socket } = message
  const answer = await respondTo(
    core,
    {
      method: takeForeignVerb(socket) ?? message.method ?? '',
      url: message.url ?? '/',
      headers: message.headers,
      peerAddress: socket.remoteAddress ?? '',
      peerPort: socket.remotePort ?? 0,
      body: message,
      breakOff: () => socket.destroy(),
    },
    rules,
  )
  if (answer.stream === undefined) {
    reply(response, answer, rules)
    return
  }
  if (rules.isStopping) response.shouldKeepAlive = false
  await sendStream(response, answer.stream, {
    begin: () => response.writeHead(answer.status, answer.headers as string[]),
    stallMs: rules.limits.requestTimeoutMs,
  })
}

function reply(response: ServerResponse, { status, headers, body, abandon }: Answer, { isStopping }: Rules): void {
  if (response.headersSent || response.destroyed) return
  if (abandon || isStopping) response.shouldKeepAlive = false
  const length = body === undefined ? [] : ['Content-Length', String(Buffer.byteLength(body))]
  response.writeHead(status, [...headers, ...length])
  response.end(body)
}

const UNPARSABLE: ReadonlyMap<string, string> = new Map([
  ['HPE_HEADER_OVERFLOW', '431 Request Header Fields Too Large'],
  ['ERR_HTTP_REQUEST_TIMEOUT', '408 Request Timeout'],
])

/**
 * Responds to input that the parser rejected and closes the connection, because nothing after a framing error can be
 * trusted (security statement S47).
 */
function refuseUnparsable({ code = '' }: NodeJS.ErrnoException, socket: Duplex): void {
  // An error that is not about HTTP means that the connection failed, for example because the peer disconnected.
  if (!socket.writable || !/^(?:HPE|ERR_HTTP)_/.test(code)) {
    socket.destroy()
    return
  }
  const status = UNPARSABLE.get(code) ?? '400 Bad Request'
  socket.end(
    `HTTP/1.1 ${status}\r\nContent-Type: application/json\r\nCache-Control: no-store\r\nConnection: close\r\nContent-Length: ${NO_ERRORS.length}\r\n\r\n${NO_ERRORS}`,
  )
}
