/**
 * HTTP/2 on TLS listeners, for clients that negotiate it through ALPN. Requests are handled by `answer.ts`, as for
 * HTTP/1.1.
 *
 * Invariants:
 * - Each connection has a limit on requests in progress and on buffered body bytes. A request still counts after the
 *   client resets its stream, because the reset does not stop the work.
 * - A connection that repeatedly resets streams or exceeds the request limit is closed (CVE-2023-44487).
 * - The timeouts for receiving and handling a request are the same as for HTTP/1.1. The request timeout also limits
 *   how long the client may take to read the response.
 * - nghttp2 validates the framing. A wrong length, a header that HTTP/2 forbids or a CR in a value closes the stream or
 *   connection before this file sees the request (security statement S47).
 *
 * HTTP/2 without TLS is not supported.
 */
import {
  constants,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2'
import type { Server as SecureServer } from 'node:https'
import type { Duplex } from 'node:stream'
import type { Core } from '../core/index.ts'
import { type Answer, answerOf, respondTo, type ListenerRules, MAX_BODY_BYTES } from './answer.ts'
import { type BodyBudget, ClientGone } from './body.ts'
import { INTERNAL_ERROR } from './direct.ts'
import { IDLE_TIMEOUT_MS, REQUEST_TIMEOUT_MS } from './open.ts'
import { BurstLimiter } from './burst-limiter.ts'
import { refusal, refusalFor } from './request.ts'
import { sendStream } from './stream.ts'

/**
 * The maximum number of concurrent requests per connection. For comparison, Go servers allow 250, and browsers open one
 * connection for every 100 requests.
 */
const MAX_IN_PROGRESS = 100
/**
 * The maximum size of a decompressed header block. The longest Vault token that the server accepts takes up at most
 * half of this size.
 */
const MAX_HEADER_BYTES = 64 * 1024
/**
 * A rate limit on stream resets and on requests that exceed the concurrency limit, per connection. `atOnce` is the
 * burst size, and `eachSecond` is the sustained rate.
 */
const RESETS = { atOnce: 200, eachSecond: 20 }

/** Node's error codes for frames that nghttp2 rejects. */
const FRAMING_ERROR_CODES = /^ERR_HTTP2_(?:ERROR|TOO_MANY_INVALID_FRAMES)$/

const { NGHTTP2_CANCEL, NGHTTP2_ENHANCE_YOUR_CALM, NGHTTP2_NO_ERROR, NGHTTP2_REFUSED_STREAM } = constants

export interface Http2Options {
  readonly core: Core
  readonly rules: ListenerRules
  readonly report: (error: unknown, where: string) => void
}

export interface Http2Handle {
  /** Closes all sessions, giving requests in progress up to `withinMs` to finish. */
  close(withinMs: number): void
}

/** The state of one HTTP/2 connection. */
interface Connection {
  readonly session: ServerHttp2Session
  readonly budget: BodyBudget
  readonly resetLimiter: BurstLimiter
  readonly peerAddress: string
  readonly peerPort: number
  inProgress: number
}

/**
 * Takes over the connections of `server` that negotiated `h2`. The server continues to handle all other connections.
 */
export function enableHttp2(server: SecureServer, options: Http2Options): Http2Handle {
  const { rules } = options
  const { listener } = rules
  const sessions = new Set<ServerHttp2Session>()
  let closing = false
  const http2Server = createServer({
    maxSessionMemory: 10,
    maxSessionInvalidFrames: 100,
    maxSessionRejectedStreams: 100,
    settings: { maxConcurrentStreams: MAX_IN_PROGRESS, maxHeaderListSize: MAX_HEADER_BYTES },
  })
  // Session errors are caused by the peer and already close the connection, so ignore them.
  http2Server.on('sessionError', () => undefined)
  http2Server.on('session', (session) => {
    sessions.add(session)
    session.once('close', () => sessions.delete(session))
    // Close a session whose TLS handshake finished after the server began to stop.
    if (closing) session.close()
    const connection: Connection = {
      session,
      budget: { left: Math.max(2 * MAX_BODY_BYTES, listener.maxBodyBytes ?? 0) },
      resetLimiter: new BurstLimiter(RESETS, Date.now()),
      peerAddress: session.socket.remoteAddress ?? '',
      peerPort: session.socket.remotePort ?? 0,
      inProgress: 0,
    }
    session.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
      // Report only framing errors. Ignore socket errors and the peer's reports of its own failures.
      if (FRAMING_ERROR_CODES.test(code))
        rules.noteMalformed({ flaw: 'framing', status: 0, code, address: connection.peerAddress })
    })
    session.setTimeout(listener.idleTimeoutMs ?? IDLE_TIMEOUT_MS)
    session.on('timeout', () => {
      if (connection.inProgress === 0) session.close()
    })
    session.on('stream', (stream, headers) => accept(connection, stream, headers, options))
  })
  const speakHttp1 = server.listeners('secureConnection') as ((this: SecureServer, socket: Duplex) => void)[]
  server.removeAllListeners('secureConnection')
  server.on('secureConnection', (socket) => {
    if (socket.alpnProtocol === 'h2') http2Server.emit('connection', socket)
    else for (const speak of speakHttp1) speak.call(server, socket)
  })
  return {
    close(withinMs) {
      closing = true
      for (const session of sessions) {
        session.close()
        const late = setTimeout(() => session.destroy(), withinMs)
        session.once('close', () => clearTimeout(late))
      }
    },
  }
}

function accept(
  connection: Connection,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  options: Http2Options,
): void {
  // Stream errors are caused by the peer, so ignore them. The outcome of the request is reported through its response.
  stream.on('error', () => undefined)
  const strike = (): void => {
    if (!connection.resetLimiter.strike(Date.now())) closeAbusiveSession(connection, options.rules)
  }
  // The client reset the stream before handling began.
  if (stream.destroyed || stream.closed) {
    strike()
    return
  }
  if (connection.inProgress >= MAX_IN_PROGRESS) {
    stream.close(NGHTTP2_REFUSED_STREAM)
    strike()
    return
  }
  stream.once('close', () => {
    if (!stream.writableFinished) strike()
  })
  connection.inProgress += 1
  void serve(connection, stream, headers, options).finally(() => {
    connection.inProgress -= 1
  })
}

function closeAbusiveSession({ session, peerAddress }: Connection, { noteMalformed }: ListenerRules): void {
  if (session.destroyed) return
  noteMalformed({ flaw: 'resets', status: 0, code: '', address: peerAddress })
  session.destroy(new Error('too many resets on one connection'), NGHTTP2_ENHANCE_YOUR_CALM)
}

/**
 * Serves one request. Resolves once the request has been processed and its response has been sent. If the client has
 * stopped waiting for the response, resolves once processing is done.
 */
async function serve(
  { peerAddress, peerPort, budget }: Connection,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  { core, rules, report }: Http2Options,
): Promise<void> {
  const { listener } = rules
  const method = headers[':method'] ?? ''
  const withinMs = listener.requestTimeoutMs ?? REQUEST_TIMEOUT_MS
  let answer: Answer
  try {
    answer = await Promise.race([
      onBodyTimeout(stream, withinMs, () => {
        rules.noteMalformed({ flaw: 'late', status: 408, code: '', address: peerAddress })
        return answerOf(refusal(408, undefined), listener)
      }),
      respondTo(
        core,
        {
          method,
          url: headers[':path'] ?? '',
          headers,
          peerAddress,
          peerPort,
          body: stream,
          budget,
          breakOff: () => stream.session?.destroy(),
        },
        rules,
      ),
    ])
  } catch (error) {
    if (!(error instanceof ClientGone) && !stream.destroyed) report(error, method)
    answer = answerOf({ status: 500, body: INTERNAL_ERROR }, listener)
  }
  if (stream.destroyed || stream.headersSent) return
  if (answer.stream === undefined) {
    await send(stream, answer, withinMs)
    return
  }
  try {
    const begin = (): void => stream.respond({ ...byName(answer.headers), ':status': answer.status })
    await sendStream(stream, answer.stream, { begin, stallMs: withinMs })
    await waitForStreamClose(stream, withinMs)
  } catch (error) {
    const clientError = refusalFor(error)
    if (clientError === undefined) report(error, method)
    if (!stream.headersSent && !stream.destroyed)
      await send(stream, answerOf(clientError ?? { status: 500, body: INTERNAL_ERROR }, listener), withinMs)
  }
}

/** Resolves with the given response if the body does not arrive within `withinMs`. Otherwise never resolves. */
function onBodyTimeout(stream: ServerHttp2Stream, withinMs: number, answer: () => Answer): Promise<Answer> {
  return new Promise((resolve) => {
    if (stream.endAfterHeaders) return
    const timer = setTimeout(() => resolve(answer()), withinMs)
    stream.once('end', () => clearTimeout(timer))
    stream.once('close', () => clearTimeout(timer))
  })
}

/**
 * Sends a response and resolves when the stream closes. The stream is cancelled if the client does not read the
 * response in time.
 */
function send(stream: ServerHttp2Stream, { status, headers, body }: Answer, withinMs: number): Promise<void> {
  const done = waitForStreamClose(stream, withinMs)
  // Close the stream without reading the rest of the request.
  stream.once('finish', () => {
    if (!stream.endAfterHeaders && !stream.readableEnded) stream.close(NGHTTP2_NO_ERROR)
  })
  const length = body === undefined ? {} : { 'content-length': String(Buffer.byteLength(body)) }
  stream.respond({ ...byName(headers), ...length, ':status': status })
  // If the status or method allows no body, sending the headers has already ended the stream.
  if (!stream.writableEnded) stream.end(body)
  return done
}

/** Resolves when the stream closes. Cancels the stream if it is still open after `withinMs`. */
function waitForStreamClose(stream: ServerHttp2Stream, withinMs: number): Promise<void> {
  return new Promise((resolve) => {
    if (stream.closed) {
      resolve()
      return
    }
    const late = setTimeout(() => stream.close(NGHTTP2_CANCEL), withinMs)
    stream.once('close', () => {
      clearTimeout(late)
      resolve()
    })
  })
}

function byName(headers: readonly string[]): Record<string, string> {
  const named: Record<string, string> = {}
  for (let at = 0; at < headers.length; at += 2) named[(headers[at] ?? '').toLowerCase()] = headers[at + 1] ?? ''
  return named
}
