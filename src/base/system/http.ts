/**
 * Sends one HTTP request. Unlike `fetch`, it never decompresses a response, so no server can make Plenum run Node's
 * decoders on its bytes. It follows no redirect.
 */
import { type IncomingHttpHeaders, type IncomingMessage, request as plainRequest } from 'node:http'

export interface HttpRequest {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array | undefined
  readonly signal: AbortSignal
  /** The limit for the response's body. Default 16 MiB. */
  readonly maxBytes?: number
}

export interface HttpResponse {
  readonly status: number
  readonly ok: boolean
  readonly headers: IncomingHttpHeaders
  /** Undefined if it exceeds the limit. */
  readonly body: Buffer | undefined
}

/** The request got no complete response. The cause has the system's error code. */
export class HttpError extends Error {
  override readonly name = 'HttpError'
  readonly code: string

  constructor(cause: NodeJS.ErrnoException) {
    super(cause.message || 'connection failed', { cause })
    this.code = typeof cause.code === 'string' ? cause.code : cause.name
  }
}

const MAX_BYTES = 16 * 2 ** 20
const IDLE_MS = 300_000

/** @throws {HttpError} also if `signal` aborts the request */
export async function sendRequest(address: string | URL, options: HttpRequest): Promise<HttpResponse> {
  const { method = 'GET', body, signal, maxBytes = MAX_BYTES } = options
  const headers = { 'user-agent': 'plenum', 'accept-encoding': 'identity', ...options.headers }
  try {
    const url = new URL(address)
    const request = url.protocol === 'https:' ? (await import('node:https')).request : plainRequest
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(url, { method, headers, signal, timeout: IDLE_MS }, resolve).on('error', reject)
      sent.on('timeout', () => sent.destroy(Object.assign(new Error('timed out'), { code: 'ETIMEDOUT' })))
      sent.end(body)
    })
    const { statusCode: status = 0 } = response
    return {
      status,
      ok: status >= 200 && status < 300,
      headers: response.headers,
      body: await read(response, maxBytes),
    }
  } catch (error) {
    throw new HttpError((signal.aborted ? signal.reason : error) as Error)
  }
}

async function read(response: IncomingMessage, maxBytes: number): Promise<Buffer | undefined> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > maxBytes) return undefined
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
