/**
 * Sends raw HTTP/1.1 requests over plain TCP. `fetch` would normalize what these tests need to send: dot segments,
 * unknown methods, malformed headers and partial messages.
 */
import { connect } from 'node:net'

export interface WireAnswer {
  readonly status: number
  /** The status line and headers, as received. */
  readonly head: string
  readonly body: string
}

export interface WireOptions {
  /**
   * The pause after each piece, in ms. With 0, the next piece is sent as soon as the kernel has accepted the previous
   * piece.
   */
  readonly betweenMs?: number
  /** Stop after this many complete responses, or when the peer closes the connection. Default: 1. */
  readonly answers?: number
  /** Also stop when no data has arrived for this long, in ms. Default: 20,000. */
  readonly quietMs?: number
}

/**
 * Sends the pieces on one connection and returns the responses. A nested list of pieces is sent only after all earlier
 * requests have received a response.
 */
export async function exchange(
  address: string,
  pieces: readonly (string | Buffer | readonly string[])[],
  { betweenMs = 0, answers = 1, quietMs = 20_000 }: WireOptions = {},
): Promise<WireAnswer[]> {
  const { hostname, port } = new URL(address)
  const socket = connect(Number(port), hostname)
  socket.setNoDelay(true)
  const received: Buffer[] = []
  let arrived = (): void => undefined
  return new Promise((resolve, reject) => {
    const end = (): void => {
      socket.destroy()
      resolve(answersIn(Buffer.concat(received)))
    }
    socket.setTimeout(quietMs, end)
    socket.on('data', (chunk) => {
      received.push(chunk)
      if (answersIn(Buffer.concat(received)).length >= answers) end()
      arrived()
    })
    socket.on('close', () => {
      end()
      arrived()
    })
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // The peer closed the connection while data was still being sent.
      if (error.code === 'ECONNRESET' || error.code === 'EPIPE') end()
      else reject(error)
    })
    void (async () => {
      const send = async (bytes: string | Buffer): Promise<void> => {
        if (socket.destroyed) return
        await new Promise<void>((sent) => socket.write(bytes, () => sent()))
        if (betweenMs > 0) await new Promise((next) => setTimeout(next, betweenMs))
      }
      for (const [index, piece] of pieces.entries()) {
        if (typeof piece === 'string' || Buffer.isBuffer(piece)) {
          await send(piece)
          continue
        }
        while (!socket.destroyed && answersIn(Buffer.concat(received)).length < index) {
          await new Promise<void>((next) => {
            arrived = next
          })
        }
        for (const part of piece) await send(part)
      }
    })()
  })
}

/** Parses the complete responses in the received bytes, skipping interim (100) responses. */
function answersIn(bytes: Buffer): WireAnswer[] {
  const answers: WireAnswer[] = []
  let at = 0
  for (;;) {
    const headEnd = bytes.indexOf('\r\n\r\n', at)
    if (headEnd === -1) return answers
    const head = bytes.toString('latin1', at, headEnd)
    const status = Number(/^HTTP\/1\.1 (\d{3})/.exec(head)?.[1] ?? Number.NaN)
    if (Number.isNaN(status)) throw new Error(`no status line where one belongs: ${JSON.stringify(head.slice(0, 60))}`)
    at = headEnd + 4
    if (status < 200) continue
    const length = Number(/^content-length: (\d+)$/im.exec(head)?.[1] ?? '0')
    if (bytes.length < at + length) return answers
    answers.push({ status, head, body: bytes.toString('utf8', at, at + length) })
    at += length
  }
}

export interface WireRequest {
  readonly method: string
  /** The request target, sent verbatim. */
  readonly target: string
  readonly token: string
  readonly headers?: readonly string[]
  readonly body?: string
}

/** Builds the text of one request, including its Content-Length. */
export function message({ method, target, token, headers = [], body }: WireRequest): string {
  const lines = [
    `${method} ${target} HTTP/1.1`,
    'Host: vault',
    ...(token === '' ? [] : [`X-Vault-Token: ${token}`]),
    ...headers,
    ...(body === undefined ? [] : [`Content-Length: ${Buffer.byteLength(body)}`]),
  ]
  return `${lines.join('\r\n')}\r\n\r\n${body ?? ''}`
}

/** Sends one request and returns the response. @throws Error if there is no response */
export async function ask(address: string, request: WireRequest): Promise<WireAnswer> {
  const [answer] = await exchange(address, [message(request)])
  if (answer === undefined) throw new Error(`no answer to ${request.method} ${request.target}`)
  return answer
}
