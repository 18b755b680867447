/** Connects a client to an in-process server, using the same requests and responses as HTTP but no sockets. */
import {
  type ExchangeResponse,
  type Exchanger,
  type Exchange,
  ExchangeError,
  type TransportOptions,
} from './transport.ts'
import type { Abortable } from './deadline.ts'

/** A server that handles HTTP requests passed as objects. Its `answer` method never rejects. */
export interface LocalServer {
  answer(request: Pick<Exchange, 'method' | 'path' | 'headers' | 'body'>): Promise<{
    readonly status: number
    readonly text: string
  }>
}

type LocalOptions = Pick<TransportOptions, 'maxResponseBytes' | 'now'>

export class LocalTransport implements Exchanger {
  readonly #server: LocalServer
  readonly #options: LocalOptions

  constructor(server: LocalServer, options: LocalOptions) {
    this.#server = server
    this.#options = options
  }

  async exchange({ method, path, headers, body, signal }: Exchange): Promise<ExchangeResponse> {
    if (signal.aborted) throw new ExchangeError('aborted', false, signal.reason)
    const { maxResponseBytes, now } = this.#options
    const sentAt = now()
    const { status, text } = await untilAborted(this.#server.answer({ method, path, headers, body }), signal)
    // Each character takes at least one byte, so a string that is longer than the limit is certainly too large.
    if (text.length > maxResponseBytes) throw new ExchangeError('too-large', true, undefined)
    return { status, text, retryAfter: undefined, location: undefined, index: undefined, ms: now() - sentAt }
  }

  async close(): Promise<void> {}
}

function untilAborted<T>(answer: Promise<T>, signal: Abortable): Promise<T> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(new ExchangeError('aborted', true, signal.reason))
    signal.addEventListener('abort', onAbort)
    answer.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort))
  })
}
