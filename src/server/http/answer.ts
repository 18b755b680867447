/**
 * Turns a request of any HTTP version into a response: checks the origin, parses the headers and body, and calls the
 * server core. This file uses no sockets and makes no access decisions.
 *
 * Invariant: the client gets the core's response only after the core has written the audit entry.
 *
 * JSON responses have a Content-Type of exactly `application/json`. hvac compares the whole value, and would stop
 * parsing error responses if a charset were appended.
 */
import type { IncomingHttpHeaders } from 'node:http'
import type { Readable } from 'node:stream'
import type { Core, CoreReply, Flaw } from '../core/index.ts'
import type { ByteStream } from '../logical/index.ts'
import { type BodyBudget, ClientGone, decodeBody, readBody } from './body.ts'
import { checkCorsOrigin } from './cors.ts'
import type { FaultSource } from './fault.ts'
import { type Source, sourceOf } from './forwarded.ts'
import type { Listener } from './listener.ts'
import type { NoteMalformed } from './malformed.ts'
import { REQUEST_TIMEOUT_MS } from './open.ts'
import { readHead, refusal } from './request.ts'
import { MAX_UPLOAD_BYTES, uploadOf } from './upload.ts'

export const MAX_BODY_BYTES: number = 32 * 1024 * 1024

export interface Incoming {
  /**
   * The HTTP method that the client sent. This includes LIST, SCAN and HELP, which `foreign-verbs.ts` hides from Node's
   * parser.
   */
  readonly method: string
  /** The request target, including the query string. */
  readonly url: string
  readonly headers: IncomingHttpHeaders
  /** The remote address of the socket. */
  readonly peerAddress: string
  readonly peerPort: number
  readonly body: Readable
  /** Closes the connection without sending a response. */
  readonly breakOff: () => void
  /** The remaining buffer space for request bodies. Used on connections where several bodies can arrive at once. */
  readonly budget?: BodyBudget
}

/** The per-listener settings for handling requests. */
export interface ListenerRules {
  readonly listener: Listener
  /** Injects request failures, for tests. */
  readonly faults: FaultSource | undefined
  readonly noteMalformed: NoteMalformed
}

export interface Answer {
  readonly status: number
  /** A flat list of alternating header names and values. Excludes the length and connection headers. */
  readonly headers: readonly string[]
  readonly body: string | undefined
  /** A streamed body, used instead of `body`. */
  readonly stream: ByteStream | undefined
  /** True if the rest of the request should not be read. */
  readonly abandon: boolean
}

/**
 * Handles one request and returns its response. The promise rejects only if the client disconnects or the server has a
 * bug.
 */
export async function respondTo(core: Core, incoming: Incoming, rules: ListenerRules): Promise<Answer> {
  const { listener, faults } = rules
  const source = remoteOf(incoming, listener)
  if (source.kind === 'refused') {
    reportMalformedRequest('source', 400, incoming, rules)
    return answerOf(refusal(400, source.text), listener)
  }
  const { method, url, headers } = incoming
  const cross = checkCorsOrigin(core.cors, {
    method,
    origin: headers.origin,
    requestedMethod: headers['access-control-request-method'],
  })
  const extra = cross.headers.flat()
  if (cross.kind === 'answer') return answerOf(cross.reply, listener, extra)
  const head = readHead({
    method,
    url,
    headers,
    remoteAddress: source.address,
    remotePort: incoming.peerPort,
    openMetrics: listener.kind === 'tcp' && listener.openMetrics === true,
  })
  if (head.kind === 'refused') {
    if (head.flaw !== undefined) reportMalformedRequest(head.flaw, head.reply.status, incoming, rules)
    return answerOf(head.reply, listener, extra)
  }
  const { request, body: kind } = head
  const fault = faults === undefined ? undefined : await faults(request)
  if (fault?.kind === 'answer') return answerOf(fault.reply, listener, extra)
  if (fault?.kind === 'break') {
    incoming.breakOff()
    throw new ClientGone()
  }
  if (kind === 'none') {
    const reply = core.handle(request)
    return answerOf(reply instanceof Promise ? await withRequestTimeout(reply, listener) : reply, listener, extra)
  }
  if (kind === 'upload') {
    // An upload can be very large, so processing it has no timeout. The listener still limits how long the client may
    // take to send it.
    const reply = await core.handle({ ...request, upload: uploadOf(incoming.body, MAX_UPLOAD_BYTES) })
    // Discard the rest of the body. Otherwise a client that is still sending would see a broken connection instead of
    // the response.
    incoming.body.resume()
    return answerOf(reply, listener, extra)
  }
  const maxBytes = listener.maxBodyBytes ?? MAX_BODY_BYTES
  const bytes = await readBody(incoming.body, headers['content-length'], maxBytes, incoming.budget)
  const body = decodeBody(bytes, request.contentType)
  if (body.kind === 'refused') {
    reportMalformedRequest('body', body.status, incoming, rules)
    const tooMuch = body.status === 413 || body.status === 429
    return { ...answerOf(refusal(body.status, body.text), listener, extra), abandon: tooMuch }
  }
  const reply = core.handle(body.kind === 'none' ? request : { ...request, body: body.data })
  return answerOf(reply instanceof Promise ? await withRequestTimeout(reply, listener) : reply, listener, extra)
}

function reportMalformedRequest(
  flaw: Flaw,
  status: number,
  { peerAddress }: Incoming,
  { noteMalformed }: ListenerRules,
): void {
  noteMalformed({ flaw, status, code: '', address: peerAddress })
}

const HSTS_HEADER: readonly string[] = ['Strict-Transport-Security', 'max-age=31536000; includeSubDomains']

export function answerOf(
  { status, body, stream, contentType = 'application/json', headers = [] }: CoreReply,
  listener: Listener,
  extra: readonly string[] = [],
): Answer {
  const all: string[] = []
  if (body !== undefined) all.push('Content-Type', contentType)
  if (stream !== undefined) all.push('Content-Type', stream.contentType)
  all.push('Cache-Control', 'no-store')
  if (listener.kind === 'tcp' && listener.tls !== undefined) all.push(...HSTS_HEADER)
  all.push(...extra, ...headers)
  return { status, body, stream, headers: all, abandon: false }
}

function remoteOf({ headers, peerAddress }: Incoming, listener: Listener): Source {
  if (listener.kind === 'unix' || listener.forwardedFor === undefined) return { kind: 'address', address: peerAddress }
  return sourceOf(listener.forwardedFor, peerAddress, [headers['x-forwarded-for'] ?? []].flat().join(','))
}

const TIMED_OUT: CoreReply = refusal(504, 'the request timed out but may still complete')

/**
 * Waits for the core's response, or returns 504 after the request timeout.
 *
 * A request that timed out may still complete, so an automatic retry could run it twice. Airflow retries 500, 502 and
 * 503, but not 504.
 */
function withRequestTimeout(
  answer: Promise<CoreReply>,
  { requestTimeoutMs = REQUEST_TIMEOUT_MS }: Listener,
): Promise<CoreReply> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, requestTimeoutMs, TIMED_OUT)
    answer.then(
      (reply) => {
        clearTimeout(timer)
        return resolve(reply)
      },
      (error: unknown) => {
        clearTimeout(timer)
        reject(error)
      },
    )
  })
}
