/**
 * Sends HTTP requests over pooled connections and returns the status and body.
 *
 * This is the only file that uses undici. It loads just undici's Agent, on the first request. Loading the whole
 * package, including fetch and WebSockets, would take 0.1 s longer.
 *
 * Invariants: at most `maxResponseBytes` of a response is held in memory. The size is checked while the response
 * streams in. Every failure reports whether the request may have been sent.
 *
 * The transport knows nothing about Vault, tokens or retries. It reads no environment variables and does not
 * decompress responses.
 */
import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import type { Agent, buildConnector, Dispatcher } from 'undici'
import type { Sensitive } from '../base/sensitive/index.ts'
import type { Abortable } from './deadline.ts'
import { loginRefused, parseProxy, proxyHeaders, type ProxyServer } from './proxy.ts'

/** The size limit for a snapshot, used instead of `maxResponseBytes`. */
const MAX_ARCHIVE_SIZE = 1024 ** 3

export interface TransportOptions {
  readonly connections: number
  /** The timeout for opening a connection, including the TLS handshake, in ms. */
  readonly connectTimeoutMs: number
  readonly maxResponseBytes: number
  /** CA certificates in PEM format. Like VAULT_CACERT, they replace the built-in root CAs. */
  readonly caCert: string | undefined
  readonly clientCert: string | undefined
  readonly clientKey: string | undefined
  readonly tlsServerName: string | undefined
  readonly skipVerify: boolean
  readonly socketPath?: string | undefined
  readonly proxy?: string | Sensitive<string> | undefined
  /** Returns the time in ms. It is used only to measure durations, so the clock can start at any value. */
  readonly now: () => number
}

export interface Exchange {
  readonly origin: string
  readonly method: string
  /** The request path, including the query. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | undefined
  /** See `archive` in `VaultRequestOptions`. */
  readonly archive?: Uint8Array | 'wanted' | undefined
  readonly signal: Abortable
}

/** Sends requests, either over the network (`Transport`) or to an in-process server (`LocalTransport`). */
export interface Exchanger {
  exchange(exchange: Exchange): Promise<ExchangeResponse>
  close(): Promise<void>
}

export interface ExchangeResponse {
  readonly status: number
  readonly retryAfter: string | undefined
  readonly location: string | undefined
  /** The `X-Vault-Index` header. */
  readonly index: string | undefined
  readonly text: string
  /** The binary body of a 200 response to an archive request. All other responses have their body in `text`. */
  readonly archive?: Buffer
  /** The time in ms from sending the request on an open connection to receiving the full response. */
  readonly ms: number
}

export class ExchangeError extends Error {
  override readonly name = 'ExchangeError'
  readonly kind: 'failed' | 'aborted' | 'too-large'
  /** False if no part of the request was sent. */
  readonly sent: boolean

  constructor(kind: 'failed' | 'aborted' | 'too-large', sent: boolean, cause: unknown) {
    super(`exchange ${kind}`, { cause })
    this.kind = kind
    this.sent = sent
  }
}

export class Transport implements Exchanger {
  readonly #options: TransportOptions
  readonly #proxy: ProxyServer | undefined
  #agent: Promise<Agent> | undefined

  constructor(options: TransportOptions) {
    this.#options = options
    this.#proxy = options.proxy && options.socketPath === undefined ? parseProxy(options.proxy) : undefined
  }

  async exchange(exchange: Exchange): Promise<ExchangeResponse> {
    const proxy = this.#proxy
    const { origin, path, headers } = exchange
    if (proxy === undefined || needsTunnel(proxy, origin)) return this.#send(exchange)
    const response = await this.#send({
      ...exchange,
      path: origin + path,
      headers: { ...headers, ...proxyHeaders(proxy) },
    })
    if (response.status === 407) throw new ExchangeError('failed', false, loginRefused(proxy))
    return response
  }

  async #send(exchange: Exchange): Promise<ExchangeResponse> {
    this.#agent ??= openAgent(this.#options, this.#proxy)
    const agent = await this.#agent
    return new Promise((resolve, reject) => {
      const handler = new ExchangeHandler(exchange, this.#options, resolve, reject)
      if (handler.settled) return
      const { origin, path, method, headers, archive } = exchange
      agent.dispatch(
        { origin, path, method, headers, body: archive instanceof Uint8Array ? archive : (exchange.body ?? null) },
        handler,
      )
    })
  }

  /** Waits for in-flight requests, then closes the connections. */
  async close(): Promise<void> {
    const agent = await this.#agent
    if (agent !== undefined && !agent.closed) await agent.close()
  }
}

async function openAgent(options: TransportOptions, proxy: ProxyServer | undefined): Promise<Agent> {
  const { default: Agent } = await import('undici/lib/dispatcher/agent.js')
  const { caCert, clientCert, clientKey, tlsServerName, socketPath } = options
  const direct = {
    timeout: options.connectTimeoutMs,
    rejectUnauthorized: !options.skipVerify,
    minVersion: 'TLSv1.2',
    // The pool's size, and what `sent` means after a failure, rest on one request at a time for each connection.
    allowH2: false,
    ...(caCert === undefined ? {} : { ca: caCert }),
    ...(clientCert === undefined ? {} : { cert: clientCert }),
    ...(clientKey === undefined ? {} : { key: clientKey }),
    ...(tlsServerName === undefined ? {} : { servername: tlsServerName }),
    ...(socketPath === undefined ? {} : { socketPath }),
  } as const
  return new Agent({
    connections: options.connections,
    // Disable undici's timeouts. Each call has its own deadline, and undici's shorter default timeouts would cut off a
    // slow response before that deadline.
    headersTimeout: 0,
    bodyTimeout: 0,
    connect: proxy === undefined ? direct : await proxyConnector(proxy, direct),
  })
}

/** As in the Vault CLI, an HTTP proxy forwards plaintext requests itself. Many allow CONNECT only to TLS ports. */
function needsTunnel({ kind }: ProxyServer, origin: string): boolean {
  return kind === 'socks5' || origin.startsWith('https:')
}

async function proxyConnector(
  proxy: ProxyServer,
  { timeout, ...tls }: ConnectionOptions & { readonly timeout: number },
): Promise<buildConnector.connector> {
  const { openTunnel } = await import('./tunnel.ts')
  const { default: build } = await import('undici/lib/core/connect.js')
  const startTls = build({ ...tls, timeout } as buildConnector.BuildOptions)
  const connect = async (target: buildConnector.Options, done: buildConnector.Callback): Promise<void> => {
    const isTls = target.protocol === 'https:'
    const to = { host: target.hostname, port: Number(target.port || (isTls ? 443 : 80)) }
    let tunnel: Socket | undefined
    try {
      tunnel = await openTunnel(proxy, needsTunnel(proxy, target.protocol) ? to : undefined, tls, timeout)
      if (isTls) startTls({ ...target, httpSocket: tunnel }, done)
      else done(null, tunnel)
    } catch (error) {
      // `startTls` throws if the client's key does not match its certificate.
      tunnel?.destroy()
      done(error as Error, null)
    }
  }
  return (target, done) => void connect(target, done)
}

/** Collects one response. The promise is settled once, and later undici events are ignored. */
class ExchangeHandler implements Dispatcher.DispatchHandler {
  settled = false
  readonly #signal: Abortable
  readonly #maxBytes: number
  readonly #wantsArchive: boolean
  readonly #now: () => number
  readonly #resolve: (answered: ExchangeResponse) => void
  readonly #reject: (error: ExchangeError) => void
  readonly #onAbort = (): void => this.#fail('aborted', this.#signal.reason)
  #controller: Dispatcher.DispatchController | undefined
  #sentAt = 0
  #status = 0
  #headers: Readonly<Record<string, string | string[] | undefined>> = {}
  #chunks: Buffer[] = []
  #bytes = 0

  constructor(
    { signal, archive }: Exchange,
    { maxResponseBytes, now }: Pick<TransportOptions, 'maxResponseBytes' | 'now'>,
    resolve: (answered: ExchangeResponse) => void,
    reject: (error: ExchangeError) => void,
  ) {
    this.#signal = signal
    this.#wantsArchive = archive === 'wanted'
    this.#maxBytes = this.#wantsArchive ? MAX_ARCHIVE_SIZE : maxResponseBytes
    this.#now = now
    this.#resolve = resolve
    this.#reject = reject
    if (signal.aborted) this.#onAbort()
    else signal.addEventListener('abort', this.#onAbort)
  }

  /** Called by undici once the socket is connected, just before it writes the request headers. */
  onRequestStart(controller: Dispatcher.DispatchController): void {
    if (this.settled) {
      controller.abort(new Error('the call was aborted'))
      return
    }
    this.#controller = controller
    this.#sentAt = this.#now()
  }

  onResponseStart(_: unknown, status: number, headers: Record<string, string | string[] | undefined>): void {
    this.#status = status
    this.#headers = headers
    if (Number(first(headers['content-length']) ?? 0) > this.#maxBytes) this.#fail('too-large', undefined)
  }

  onResponseData(_: unknown, chunk: Buffer): void {
    if (this.settled) return
    this.#bytes += chunk.length
    if (this.#bytes > this.#maxBytes) this.#fail('too-large', undefined)
    else this.#chunks.push(chunk)
  }

  onResponseEnd(): void {
    if (!this.#settle()) return
    const bytes = Buffer.concat(this.#chunks, this.#bytes)
    this.#resolve({
      status: this.#status,
      retryAfter: first(this.#headers['retry-after']),
      location: first(this.#headers['location']),
      index: first(this.#headers['x-vault-index']),
      ...(this.#wantsArchive && this.#status === 200 ? { text: '', archive: bytes } : { text: bytes.toString('utf8') }),
      ms: this.#now() - this.#sentAt,
    })
  }

  onResponseError(_: unknown, error: Error): void {
    this.#fail('failed', error)
  }

  #fail(kind: ExchangeError['kind'], cause: unknown): void {
    if (!this.#settle()) return
    const sent = this.#controller !== undefined
    this.#reject(new ExchangeError(kind, sent, cause))
    this.#chunks = []
    if (kind !== 'failed') this.#controller?.abort(new Error('the call was aborted'))
  }

  #settle(): boolean {
    if (this.settled) return false
    this.settled = true
    this.#signal.removeEventListener('abort', this.#onAbort)
    return true
  }
}

function first(header: string | string[] | undefined): string | undefined {
  return Array.isArray(header) ? header[0] : header
}
