/**
 * The HTTP layer. Runs one Node server per listener, passes each request to `answer.ts` and writes the response. This
 * file handles HTTP/1.1, and `http2.ts` handles HTTP/2 over TLS.
 *
 * Invariant: after a parse error, no further data on that connection is trusted (security statement S47).
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { Server as SecureServer } from 'node:https'
import type { Duplex } from 'node:stream'
import type { Core, MalformedRequest } from '../core/index.ts'
import { type Answer, answerOf, respondTo, type ListenerRules } from './answer.ts'
import { ClientGone } from './body.ts'
import { INTERNAL_ERROR } from './direct.ts'
import type { FaultSource } from './fault.ts'
import { acceptForeignVerbs, takeForeignVerb } from './foreign-verbs.ts'
import { type Http2Handle, enableHttp2 } from './http2.ts'
import { ListenError, type Listener, listenerAddressOf, type TcpListener, type TlsSettings } from './listener.ts'
import { type NoteMalformed, rateLimitedReporter } from './malformed.ts'
import { bind, createHttpServer, renewTlsKeyPair, REQUEST_TIMEOUT_MS } from './open.ts'
import { NO_ERRORS, refusalFor } from './request.ts'
import { sendStream } from './stream.ts'

export interface HttpOptions {
  /** The listeners to open. Must not be empty. */
  readonly listeners: readonly Listener[]
  /** Called for unexpected errors (bugs) in the HTTP layer. The client gets a generic 500. */
  readonly onInternalError?: (error: unknown, where: string) => void
  /**
   * Called for requests that are rejected before they reach the API. Calls are rate-limited. By default nothing is
   * reported.
   */
  readonly onMalformed?: (request: MalformedRequest) => void
  /**
   * How long requests in progress may take to finish during shutdown, in ms. After this time, their connections are
   * closed. Default 10,000.
   */
  readonly stopWithinMs?: number
  /** Injects request failures. */
  readonly testOnlyFaults?: FaultSource
}

export interface HttpLayer {
  /** One address per listener: `http://127.0.0.1:8200`, `https://[::1]:8200`, `unix:///run/plenum.sock`. */
  readonly addresses: readonly string[]
  /**
   * Reloads the TLS certificates, as described at `EmbeddedServer.renewTls`. Returns one result for each open TLS
   * listener whose address appears in `listeners`.
   */
  renewTls(listeners: readonly Listener[]): readonly TlsRenewal[]
  /** Stops accepting connections, closes idle ones and lets requests in progress finish. */
  close(): Promise<void>
}

/** The result of reloading one listener's TLS settings. */
export type TlsRenewal =
  | { readonly kind: 'renewed'; readonly address: string }
  | { readonly kind: 'kept'; readonly address: string; readonly error: ListenError }

const STOP_WITHIN_MS = 10_000

/** The shutdown state. During shutdown, the server closes each connection after sending a response on it. */
interface Stop {
  begun: boolean
}

/** A listener's request settings, plus the shutdown state. */
interface Rules extends ListenerRules {
  readonly stop: Stop
}

/**
 * Opens all listeners.
 * @throws {ListenError} if any listener cannot be opened, in which case none is left open
 */
export async function listen(core: Core, options: HttpOptions): Promise<HttpLayer> {
  const report = options.onInternalError ?? (() => undefined)
  const noteMalformed = rateLimitedReporter(options.onMalformed ?? (() => undefined), Date.now)
  const stop: Stop = { begun: false }
  const servers: Server[] = []
  const http2Handles: Http2Handle[] = []
  /**
   * The latest request on each connection, which the next pipelined request waits for. Node would otherwise run
   * pipelined requests concurrently and out of order.
   */
  const answering = new WeakMap<object, Promise<void>>()
  const close = async (): Promise<void> => {
    stop.begun = true
    const withinMs = options.stopWithinMs ?? STOP_WITHIN_MS
    for (const handle of http2Handles) handle.close(withinMs)
    await Promise.all(servers.map((server) => stopServer(server, withinMs)))
  }
  const addresses: string[] = []
  try {
    for (const listener of options.listeners) {
      const server = createHttpServer(listener)
      const secure = listener.kind === 'tcp' && listener.tls !== undefined
      const rules: Rules = { listener, stop, faults: options.testOnlyFaults, noteMalformed }
      server.on('request', (message, response) => {
        const before = answering.get(message.socket)
        const answer = (): Promise<void> =>
          serve(core, message, response, rules).catch((error: unknown) => {
            if (error instanceof ClientGone) return
            const clientError = refusalFor(error)
            if (clientError === undefined) report(error, message.method ?? '')
            reply(response, answerOf(clientError ?? { status: 500, body: INTERNAL_ERROR }, listener), rules)
          })
        answering.set(message.socket, before === undefined ? answer() : before.then(answer))
      })
      if (server instanceof SecureServer) http2Handles.push(enableHttp2(server, { core, rules, report }))
      acceptForeignVerbs(server, secure ? 'secureConnection' : 'connection', (error, socket) =>
        refuseUnparsable(error, socket, noteMalformed),
      )
      await bind(server, listener)
      servers.push(server)
      addresses.push(addressOf(server, listener))
    }
  } catch (error) {
    await close()
    throw error
  }
  const renewTls = (fresh: readonly Listener[]): TlsRenewal[] =>
    options.listeners.flatMap((listener, index): TlsRenewal[] => {
      const server = servers[index]
      const next = fresh.find((one) => listenerAddressOf(one) === listenerAddressOf(listener))
      if (!(server instanceof SecureServer) || listener.kind === 'unix') return []
      if (next === undefined || next.kind === 'unix' || next.tls === undefined) return []
      return [renewOne(server, listener, next.tls, addresses[index] ?? '')]
    })
  return { addresses, renewTls, close }
}

function renewOne(server: SecureServer, listener: TcpListener, tls: TlsSettings, address: string): TlsRenewal {
  try {
    renewTlsKeyPair(server, listener, tls)
    return { kind: 'renewed', address }
  } catch (error) {
    if (!(error instanceof ListenError)) throw error
    return { kind: 'kept', address, error }
  }
}

function addressOf(server: Server, listener: Listener): string {
  if (listener.kind === 'unix') return `unix://${listener.path}`
  const bound = server.address()
  const port = typeof bound === 'object' && bound !== null ? bound.port : listener.port
  return `${listener.tls === undefined ? 'http' : 'https'}://${listenerAddressOf({ ...listener, port })}`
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
  if (rules.stop.begun) response.shouldKeepAlive = false
  await sendStream(response, answer.stream, {
    begin: () => response.writeHead(answer.status, answer.headers as string[]),
    stallMs: rules.listener.requestTimeoutMs ?? REQUEST_TIMEOUT_MS,
  })
}

function reply(response: ServerResponse, { status, headers, body, abandon }: Answer, { stop }: Rules): void {
  if (response.headersSent || response.destroyed) return
  if (abandon || stop.begun) response.shouldKeepAlive = false
  const length = body === undefined ? [] : ['Content-Length', String(Buffer.byteLength(body))]
  response.writeHead(status, [...headers, ...length])
  response.end(body)
}

const LATE = 'ERR_HTTP_REQUEST_TIMEOUT'
const UNPARSABLE: ReadonlyMap<string, string> = new Map([
  ['HPE_HEADER_OVERFLOW', '431 Request Header Fields Too Large'],
  [LATE, '408 Request Timeout'],
])

interface PeerSocket extends Duplex {
  readonly remoteAddress?: string | undefined
}

/**
 * Responds to input that the parser rejected and closes the connection, because nothing after a framing error can be
 * trusted (security statement S47).
 */
function refuseUnparsable(
  { code = '' }: NodeJS.ErrnoException,
  socket: PeerSocket,
  noteMalformed: NoteMalformed,
): void {
  const { remoteAddress: address = '' } = socket
  // An error that is not about HTTP means that the connection failed, for example in the TLS handshake or because the
  // peer disconnected.
  if (!socket.writable || !/^(?:HPE|ERR_HTTP)_/.test(code)) {
    if (/^ERR_(?:SSL|TLS)_/.test(code)) noteMalformed({ flaw: 'tls', status: 0, code, address })
    socket.destroy()
    return
  }
  const status = UNPARSABLE.get(code) ?? '400 Bad Request'
  noteMalformed({ flaw: code === LATE ? 'late' : 'framing', status: Number.parseInt(status, 10), code, address })
  socket.end(
    `HTTP/1.1 ${status}\r\nContent-Type: application/json\r\nCache-Control: no-store\r\nConnection: close\r\nContent-Length: ${NO_ERRORS.length}\r\n\r\n${NO_ERRORS}`,
  )
}
