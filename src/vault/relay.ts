/**
 * Forwards another client's request to Vault and returns the response unchanged. Unlike `VaultClient`, the relay does
 * not add a token or interpret responses.
 *
 * Invariants: requests are sent only to the configured addresses, even if a node redirects elsewhere. A failed read can
 * be retried on another node. A failed write is retried only if it was never sent.
 */
import { parseAddress, parseUrl } from './address.ts'
import type { VaultClientOptions } from './client-options.ts'
import { VaultError, type VaultErrorCode, type VaultMethod } from './errors.ts'
import { explainFailure } from './failures.ts'
import { namespaceHeader } from './namespace.ts'
import { Nodes } from './nodes.ts'
import { CONNECTIONS } from './paces.ts'
import { isSealed } from './responses.ts'
import { type ExchangeResponse, ExchangeError, Transport } from './transport.ts'

export interface Relayed {
  readonly method: VaultMethod
  /** The percent-encoded path relative to `/v1/`. The caller must reject path traversal, such as `..` segments. */
  readonly path: string
  /** The query string including the leading `?`, or an empty string. */
  readonly query: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | undefined
  readonly signal: AbortSignal
}

const MAX_RESPONSE_BYTES = 32 * 1024 * 1024

export class Relay {
  readonly #addresses: readonly [string, ...string[]]
  readonly #options: Omit<VaultClientOptions, 'tokens'>
  readonly #transport: Transport
  readonly #nodes = new Nodes()

  constructor(options: Omit<VaultClientOptions, 'tokens'>) {
    const { address, otherAddresses = [], caCert, clientCert, clientKey, tlsServerName, skipVerify = false } = options
    this.#addresses = [parseAddress(address), ...otherAddresses.map(parseAddress)]
    this.#options = options
    const tls = { caCert, clientCert, clientKey, tlsServerName, skipVerify }
    const limits = { connections: CONNECTIONS, connectTimeoutMs: 10_000, maxResponseBytes: MAX_RESPONSE_BYTES }
    this.#transport = new Transport({ ...tls, ...limits, proxy: options.proxy, now: Date.now })
  }

  /**
   * Forwards one request to Vault.
   * @throws {VaultError} if no node responds
   */
  async pass(request: Relayed): Promise<ExchangeResponse> {
    for (let others = this.#addresses.length - 1; ; others -= 1) {
      const address = await this.#servingAddress()
      try {
        const answered = await this.#follow(address, request)
        if (answered.status >= 500) this.#nodes.leave(address)
        if (others === 0 || !isSealed(answered)) return answered
      } catch (error) {
        if (!(error instanceof ExchangeError)) throw error
        this.#nodes.leave(address)
        const isHarmless = !error.sent || request.method === 'GET'
        if (others > 0 && isHarmless && error.kind === 'failed') continue
        const { code, text } = this.#explain(error)
        const message = `cannot reach Vault at ${address}: ${text}${isHarmless ? '' : '; the write may have succeeded'}`
        throw new VaultError(code, message, { ...request, address }, { effect: isHarmless ? 'none' : 'unknown' })
      }
    }
  }

  close(): Promise<void> {
    return this.#transport.close()
  }

  async #follow(address: string, request: Relayed): Promise<ExchangeResponse> {
    const answered = await this.#send(address, request)
    if (answered.location === undefined) return answered
    const origin = parseUrl(answered.location)?.origin
    const active = this.#addresses.find((one) => one !== address && new URL(one).origin === origin)
    this.#nodes.leave(address)
    const second = active === undefined ? answered : await this.#send(active, request)
    if (second.location === undefined) return second
    const message = `Vault at ${address} redirected the request to an address that is not in the configured list of nodes`
    throw new VaultError('vault-unreachable', message, { ...request, address })
  }

  #send(address: string, { path, query, headers, ...rest }: Relayed): Promise<ExchangeResponse> {
    const { origin, pathname } = new URL(`${address}/v1/`)
    const { namespace } = this.#options
    return this.#transport.exchange({
      ...rest,
      origin,
      path: `${pathname}${path}${query}`,
      headers: {
        ...headers,
        'x-vault-request': 'true',
        ...namespaceHeader(namespace, path),
      },
    })
  }

  async #servingAddress(): Promise<string> {
    if (this.#addresses.length === 1) return this.#addresses[0]
    return this.#nodes.current(this.#addresses, async (address, signal) => {
      const { origin, pathname: path } = new URL(`${address}/v1/sys/health`)
      try {
        return (await this.#transport.exchange({ origin, path, method: 'GET', headers: {}, body: undefined, signal }))
          .status
      } catch (error) {
        // Ignore a failed health check. If no node responds, the forwarded request fails too and reports the cause.
        if (error instanceof ExchangeError) return undefined
        throw error
      }
    })
  }

  #explain({ kind, cause, sent }: ExchangeError): { readonly code: VaultErrorCode; readonly text: string } {
    if (kind === 'aborted') return { code: 'vault-timeout', text: 'the request timed out' }
    if (kind === 'too-large')
      return { code: 'vault-too-large', text: `the response is larger than ${MAX_RESPONSE_BYTES} bytes` }
    return explainFailure(cause, sent, this.#options.addressFrom)
  }
}
