/**
 * Turns a request into a response: parses the headers and body, and calls the server core.
 * This file uses no sockets and makes no access decisions.
 *
 * Invariant: the client gets the core's response only after the core has written the audit entry.
 *
 * JSON responses have a Content-Type of exactly `application/json`. hvac compares the whole value, and would stop
 * parsing error responses if a charset were appended.
 */
import type { IncomingHttpHeaders } from 'node:http'
import type { Readable } from 'node:stream'
import type { Core, CoreReply } from '../core/index.ts'
import type { ByteStream } from '../logical/index.ts'
import { ClientGone, decodeBody, readBody } from './body.ts'
import type { FaultSource } from './fault.ts'
import type { HttpLimits } from './open.ts'
import { readHead, refusal } from './request.ts'
import { MAX_UPLOAD_BYTES, uploadOf } from './upload.ts'

export interface Incoming {
  /**
   * The HTTP method that the client sent. This includes LIST and SCAN, which `foreign-verbs.ts` hides from Node's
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
}

export interface RequestRules {
  readonly limits: HttpLimits
  /** Injects request failures, for tests. */
  readonly faults: FaultSource | undefined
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
export async function respondTo(core: Core, incoming: Incoming, rules: RequestRules): Promise<Answer> {
  const { limits, faults } = rules
  const { method, url, headers } = incoming
  const head = readHead({
    method,
    url,
    headers,
    remoteAddress: incoming.peerAddress,
    remotePort: incoming.peerPort,
  })
  if (head.kind === 'refused') return answerOf(head.reply)
  const { request, body: kind } = head
  const fault = faults === undefined ? undefined : await faults(request)
  if (fault?.kind === 'answer') return answerOf(fault.reply)
  if (fault?.kind === 'break') {
    incoming.breakOff()
    throw new ClientGone()
  }
  if (kind === 'none') {
    const reply = core.handle(request)
    return answerOf(reply instanceof Promise ? await withRequestTimeout(reply, limits) : reply)
  }
  if (kind === 'upload') {
    // An upload can be very large, so processing it has no timeout. The server still limits how long the client may
    // take to send it.
    const reply = await core.handle({ ...request, upload: uploadOf(incoming.body, MAX_UPLOAD_BYTES) })
    // Discard the rest of the body. Otherwise a client that is still sending would see a broken connection instead of
    // the response.
    incoming.body.resume()
    return answerOf(reply)
  }
  const bytes = await readBody(incoming.body, headers['content-length'], limits.maxBodyBytes)
  const body = decodeBody(bytes, request.contentType)
  if (body.kind === 'refused') {
    return { ...answerOf(refusal(body.status, body.text)), abandon: body.status === 413 }
  }
  const reply = core.handle(body.kind === 'none' ? request : { ...request, body: body.data })
  return answerOf(reply instanceof Promise ? await withRequestTimeout(reply, limits) : reply)
}

export function answerOf({ status, body, stream, headers = [] }: CoreReply): Answer {
  const all: string[] = []
  if (body !== undefined) all.push('Content-Type', 'application/json')
  if (stream !== undefined) all.push('Content-Type', stream.contentType)
  all.push('Cache-Control', 'no-store')
  all.push(...headers)
  return { status, body, stream, headers: all, abandon: false }
}

const TIMED_OUT: CoreReply = refusal(504, 'the request timed out but may still complete')

/**
 * Waits for the core's response, or returns 504 after the request timeout.
 *
 * A request that timed out may still complete, so an automatic retry could run it twice. Airflow retries 500, 502 and
 * 503, but not 504.
 */
function withRequestTimeout(answer: Promise<CoreReply>, { requestTimeoutMs }: HttpLimits): Promise<CoreReply> {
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
