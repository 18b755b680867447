/**
 * The Vault client. Sends requests, and handles tokens, retries and timeouts.
 *
 * Invariants:
 * - The token and the request body are sent only to the server, and never appear in an error or a log.
 * - A response must be JSON of at most `maxResponseBytes`, or a requested snapshot. Anything else is an error.
 * - A write is retried only if the first attempt is known to have changed nothing, or got a 5xx response. Vault's Go
 *   client also retries after a 5xx; `retry: false` disables this.
 *
 * Unless a request sets `exactNumbers`, numbers are JavaScript numbers: integers above 2^53 lose digits, and `1.0`
 * becomes `1`.
 *
 * The client does not renew tokens (token providers log in again instead), and does not support HTTP/2.
 * It reads no environment variables or files; see `environment.ts` and `certificates.ts`.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { AdaptiveLimit } from '../base/concurrency/index.ts'
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { badSetting, parseAddress, parseUrl } from './address.ts'
import type { PlainVaultClientOptions, VaultClientOptions, VaultRequestOptions } from './client-options.ts'
import { Cluster } from './cluster.ts'
import { type Credentials, tokensOf } from './credentials.ts'
import { type Abortable, Deadline } from './deadline.ts'
import { type VaultCall, type VaultEffect, VaultError, type VaultMethod } from './errors.ts'
import { explainFailure } from './failures.ts'
import { LocalTransport } from './local.ts'
import type { LoginTransport } from './login.ts'
import { CONNECTIONS, fixedPace } from './paces.ts'
import { prepare, type Prepared, redactorFor, type Sender } from './prepared.ts'
import { isSealed, isTooLarge, interpretResponse, type Redact, type VaultAnswer } from './responses.ts'
import {
  isBeforeEffect,
  isLeaderless,
  isReadOnly,
  isRetryable,
  isSettingUp,
  WaitBudget,
  parseRetryAfter,
  retryDelay,
} from './retry.ts'
import { SharedReads } from './shared-reads.ts'
import type { Throttle } from './throttle.ts'
import { NO_TOKEN, type TokenProvider } from './token-providers.ts'
import { type ExchangeResponse, type Exchanger, ExchangeError, Transport } from './transport.ts'
import { ProxyError } from './proxy.ts'

/** A prepared request and the address of the node to send it to. */
type AddressedRequest = Prepared & VaultCall

interface AttemptResult {
  readonly call: AddressedRequest
  readonly answered: ExchangeResponse
  readonly effect: VaultEffect
}

const CONNECT_TIMEOUT_MS = 10_000
/**
 * How long to wait for one node when the client has other nodes to try. This catches a hung node, which accepts
 * requests but never responds.
 */
const NODE_TIMEOUT_MS = 15_000
const ARCHIVE_TIMEOUT_MS = 600_000
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 307, 308])

export class VaultClient implements LoginTransport {
  /** The server's address, without a trailing slash. If there are several addresses, this is the first. */
  readonly address: string
  /**
   * The recommended number of concurrent requests. The client adjusts this limit but does not enforce it. Callers that
   * send many requests must limit their own concurrency.
   */
  readonly pace: AdaptiveLimit
  /** Awaited before each request that may change something. If it throws, the request is not sent. */
  beforeWrite: ((path: string) => Promise<void>) | undefined
  readonly #addressFrom: string | undefined
  readonly #deniedHint: string | undefined
  readonly #failureHints: Readonly<Partial<Record<VaultError['code'], string | undefined>>>
  readonly #addresses: readonly string[]
  readonly #tokens: TokenProvider
  readonly #sender: Sender
  readonly #timeoutMs: number
  readonly #maxRetries: number
  readonly #maxResponseBytes: number
  readonly #random: () => number
  readonly #sleep: (ms: number, signal?: AbortSignal) => Promise<void>
  readonly #now: () => number
  readonly #exchanger: Exchanger
  readonly #cluster: Cluster
  readonly #sharesCluster: boolean
  readonly #throttle: Throttle | undefined
  #sharedReads: SharedReads | undefined

  /**
   * Controls what `writeSecret` does when the response to a write is lost. If true, it reads the secret and retries the
   * write if the secret is unchanged. If false, it throws the error.
   */
  get repeatsCheckedWrites(): boolean {
    return this.#sharesCluster
  }

  /** Creates a client without connecting. Throws VaultUsageError if the options are invalid. */
  constructor(options: (VaultClientOptions | PlainVaultClientOptions) & Credentials) {
    this.address = parseAddress(options.address)
    this.#addressFrom = options.addressFrom
    this.#deniedHint = options.deniedHint
    this.#failureHints = { 'vault-tls': options.tlsHint, 'vault-unreachable': options.unreachableHint }
    this.#addresses = [...new Set([this.address, ...(options.otherAddresses ?? []).map(parseAddress)])]
    if ((options.clientCert === undefined) !== (options.clientKey === undefined)) {
      throw badSetting('clientCert', 'a client certificate and its key must be specified together')
    }
    this.pace = options.pace ?? fixedPace(atLeast('connections', options.connections ?? CONNECTIONS, 1))
    this.#sender = {
      namespace: options.namespace === '' ? undefined : options.namespace,
      mark: options.mark === undefined ? {} : { [options.mark]: '' },
    }
    this.#timeoutMs = atLeast('timeoutMs', options.timeoutMs ?? 60_000, 0)
    this.#maxRetries = atLeast('maxRetries', options.maxRetries ?? 2, 0)
    this.#maxResponseBytes = atLeast('maxResponseBytes', options.maxResponseBytes ?? 32 * 1024 * 1024, 1)
    this.#random = options.random ?? Math.random
    this.#sleep = options.sleep ?? (async (ms, signal) => wait(ms, undefined, signal === undefined ? {} : { signal }))
    this.#now = options.now ?? Date.now
    this.#tokens = tokensOf(options, this.#now)
    this.#exchanger = this.#exchangerOf(options)
    this.#cluster = options.cluster ?? new Cluster()
    this.#sharesCluster = options.cluster !== undefined && this.#maxRetries > 0
    this.#throttle = this.#sharesCluster ? this.#cluster.throttle : undefined
  }

  #exchangerOf(options: Omit<VaultClientOptions, 'address' | 'tokens'>): Exchanger {
    const limits = { maxResponseBytes: this.#maxResponseBytes, now: this.#now }
    if (options.local !== undefined) return new LocalTransport(options.local, limits)
    return new Transport({
      ...limits,
      connections: this.pace.ceiling,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      caCert: options.caCert,
      clientCert: options.clientCert,
      clientKey: options.clientKey,
      tlsServerName: options.tlsServerName,
      skipVerify: options.skipVerify ?? false,
      socketPath: options.socketPath,
      proxy: options.proxy,
    })
  }

  /**
   * Sends one request. `path` is relative to `/v1/` and must already be encoded (`encodePath`).
   *
   * Resolves for a 2xx, and for a 404 without error messages (a missing item, or a deleted KV v2 version). Otherwise
   * throws a VaultError. After a 403, it retries once if the token provider can supply a new token. LIST is sent as
   * `GET ?list=true`, which every proxy allows.
   */
  async request(method: VaultMethod, path: string, options: VaultRequestOptions = {}): Promise<VaultAnswer> {
    const prepared = prepare(this.#sender, method, path, options)
    const send = (): Promise<VaultAnswer> => this.#request(prepared, path, options)
    return this.#sharedReads?.answer(prepared, send) ?? send()
  }

  /**
   * From now on, sends identical reads only once, until this client writes. It then misses what others change, so use
   * this only on a client that is about to be closed.
   */
  shareReads(): void {
    this.#sharedReads ??= new SharedReads()
  }

  async #request(prepared: Prepared, path: string, options: VaultRequestOptions): Promise<VaultAnswer> {
    if (this.beforeWrite !== undefined && !isReadOnly(prepared) && options.skipsBeforeWrite !== true)
      await this.beforeWrite(path)
    const deadline = new Deadline(this.#timeFor(prepared), options.signal, this.#now())
    try {
      const token = await this.#currentToken(prepared, deadline)
      const first = await this.#attempt(prepared, token, deadline)
      if (first.answered.status !== 403 || options.keepsToken === true || !this.#tokens.invalidate(token))
        return interpretAttempt(prepared, token, first)
      const better = await this.#currentToken(prepared, deadline)
      return interpretAttempt(prepared, better, await this.#attempt(prepared, better, deadline))
    } catch (error) {
      if (this.#deniedHint !== undefined && error instanceof VaultError && error.code === 'vault-denied')
        error.hint = this.#deniedHint
      throw error
    } finally {
      deadline.dispose()
    }
  }

  /**
   * Sends a login request (a POST without a token). It cannot be aborted, because several callers may be waiting for
   * the same login.
   */
  async login(path: string, body: Sensitive<Json>): Promise<VaultAnswer> {
    const prepared = prepare(this.#sender, 'POST', path, {
      body: sensitive<Json>(Object.assign({}, body.reveal(), this.#sender.mark)),
    })
    const deadline = new Deadline(this.#timeoutMs, undefined, this.#now())
    try {
      return interpretAttempt(prepared, NO_TOKEN, await this.#attempt(prepared, NO_TOKEN, deadline))
    } finally {
      deadline.dispose()
    }
  }

  /** Waits for in-flight requests, then closes the connections. The client cannot be used afterwards. */
  async close(): Promise<void> {
    await this.#exchanger.close()
  }

  #timeFor({ archive }: Partial<Prepared>): number {
    return archive === undefined ? this.#timeoutMs : Math.max(this.#timeoutMs, ARCHIVE_TIMEOUT_MS)
  }

  async #currentToken(prepared: Prepared, deadline: Deadline): Promise<Sensitive<string>> {
    try {
      return await deadline.race(this.#tokens.token(this))
    } catch (error) {
      if (!deadline.aborted || error instanceof VaultError) throw error
      throw this.#abortError({ ...prepared, address: this.address }, deadline, 'none', error)
    }
  }

  /**
   * Sends the request, with retries. The error has `effect: 'unknown'` if any attempt, not only the last, may have
   * changed something on the server.
   */
  async #attempt(prepared: Prepared, token: Sensitive<string>, deadline: Deadline): Promise<AttemptResult> {
    let effect: VaultEffect = 'none'
    const reads = isReadOnly(prepared)
    const waitBudget = new WaitBudget(this.#maxRetries > 0, this.#random)
    // The number of other addresses to try before backing off.
    let others = this.#addresses.length - 1
    for (let retry = 0; ;) {
      const last = retry >= this.#maxRetries
      const address = this.#addresses.length === 1 ? this.address : await this.#servingAddress()
      const call = { address, ...prepared }
      const arrivesIn = this.#sharesCluster ? this.#cluster.arrivesIn(call, this.#now()) : 0
      if (arrivesIn > 0 && (await this.#isBehind(call, deadline))) await this.#wait(arrivesIn, call, deadline, effect)
      await this.#waitForQuota(call, deadline, effect)
      const turn =
        this.#addresses.length === 1 || call.archive !== undefined
          ? deadline
          : new Deadline(NODE_TIMEOUT_MS, deadline.signal, this.#now())
      let delay: number | undefined
      let isRedirected = false
      try {
        const answered = await this.#exchange(call, token, turn, () => (isRedirected = true))
        const leaderless = isLeaderless(answered.status, answered.text)
        const settingUp = isSettingUp(answered.status, answered.text)
        const sealed = isSealed(answered)
        const oversized = isTooLarge(answered)
        const harmless = reads || settingUp || oversized || isBeforeEffect(answered.status, sealed)
        if (!harmless && (answered.status >= 500 || isRedirected)) effect = 'unknown'
        if (leaderless || sealed) this.#cluster.nodes.leave(call.address)
        if (sealed && others > 0) {
          others -= 1
          continue
        }
        if (!leaderless) this.#cluster.works()
        const passing = settingUp || (leaderless && (reads || prepared.retry !== false))
        if (passing && (settingUp || this.#cluster.isPatient(this.#now()))) delay = waitBudget.next()
        if (answered.status !== 429) this.#throttle?.accepted()
        else if (this.#throttle !== undefined) {
          // Waiting for a rate limit does not count as a retry.
          delay = this.#throttle.refused(parseRetryAfter(answered.retryAfter, this.#now()), this.#now())
          if (delay === undefined) return { call, answered, effect }
        }
        if (delay === undefined) {
          if (last || oversized || !isRetryable(answered.status) || !(harmless || prepared.retry === true)) {
            return { call, answered, effect }
          }
          delay = this.#delay(retry, answered.status, answered.retryAfter)
          retry += 1
        }
        if (!deadline.allows(delay, this.#now())) return { call, answered, effect }
      } catch (error) {
        if (!(error instanceof ExchangeError)) throw error
        this.#cluster.nodes.leave(call.address)
        // A redirected write may still have been applied. The standby may have forwarded the write to the active node
        // before it sent the redirect.
        const harmless = reads || (!isRedirected && isHarmless(error))
        if (!harmless) effect = 'unknown'
        const failure = this.#attemptError(
          call,
          deadline,
          error,
          { effect, isRedirected },
          redactorFor(prepared, token),
        )
        const again = harmless || (isHarmless(error) && prepared.retry !== false)
        if (failure.elsewhere && again && others > 0) {
          others -= 1
          continue
        }
        if (!failure.retryable || !again) throw failure.error
        if (this.#cluster.isPatientWithSilence(this.#now())) delay = waitBudget.next()
        if (delay === undefined) {
          if (last || this.#cluster.isGivenUp(this.#now())) throw failure.error
          delay = this.#delay(retry, undefined, undefined)
          retry += 1
        }
        if (!deadline.allows(delay, this.#now())) throw failure.error
      } finally {
        if (turn !== deadline) turn.dispose()
      }
      await this.#wait(delay, call, deadline, effect)
      others = this.#addresses.length - 1
    }
  }

  #servingAddress(): Promise<string> {
    return this.#cluster.nodes.current(
      this.#addresses,
      async (address, signal) => (await this.#requestHealth(address, signal))?.status,
    )
  }

  /**
   * Requests `sys/health` without a token. Returns undefined if the node does not respond. No error is needed here,
   * because the caller's next request fails too and reports the cause.
   */
  async #requestHealth(address: string, signal: AbortSignal): Promise<ExchangeResponse | undefined> {
    const { origin, pathname } = new URL(`${address}/v1/sys/health`)
    const headers = { 'x-vault-request': 'true', 'user-agent': 'plenum' }
    try {
      return await this.#exchanger.exchange({ origin, method: 'GET', path: pathname, headers, body: undefined, signal })
    } catch (error) {
      if (error instanceof ExchangeError) return undefined
      throw error
    }
  }

  #isBehind({ address }: VaultCall, { signal }: Deadline): Promise<boolean> {
    return this.#cluster.lags(async () => (await this.#requestHealth(address, signal))?.text)
  }

  async #wait(ms: number, call: VaultCall, deadline: Deadline, effect: VaultEffect): Promise<void> {
    try {
      await this.#sleep(ms, deadline.signal)
    } catch (error) {
      throw this.#abortError(call, deadline, effect, error)
    }
  }

  /**
   * Waits for the rate limit to reset. Skips the wait if it would exceed the deadline, so that the caller gets a rate
   * limit error instead of a timeout.
   */
  async #waitForQuota(call: VaultCall, deadline: Deadline, effect: VaultEffect): Promise<void> {
    const pause = this.#throttle?.remaining(this.#now()) ?? 0
    if (pause > 0 && deadline.allows(pause, this.#now())) await this.#wait(pause, call, deadline, effect)
  }

  #delay(retry: number, status: number | undefined, retryAfter: string | undefined): number {
    return retryDelay({ retry, status, retryAfter, now: this.#now(), random: this.#random() })
  }

  /**
   * Sends the request. Standbys redirect to the active node, so this method follows one redirect, as Vault's Go client
   * does. It never follows a redirect from HTTPS to HTTP.
   */
  async #exchange(
    call: AddressedRequest,
    token: Sensitive<string>,
    signal: Abortable,
    onRedirect: () => void,
  ): Promise<ExchangeResponse> {
    const url = new URL(`${call.address}/v1/${call.path}${call.query}`)
    const answered = await this.#send(call, url, token, signal)
    if (!REDIRECTS.has(answered.status) || answered.location === undefined) return answered
    const target = parseUrl(answered.location, url)
    const safe = target?.protocol === 'https:' || target?.protocol === url.protocol
    if (target === undefined || !safe) return answered
    onRedirect()
    return this.#send(call, target, token, signal)
  }

  async #send(prepared: Prepared, url: URL, token: Sensitive<string>, signal: Abortable): Promise<ExchangeResponse> {
    const clear = token.reveal()
    const headers: Record<string, string> = Object.assign({}, prepared.headers, this.#cluster.headers)
    if (clear !== '') headers['x-vault-token'] = clear
    const answered = await this.#exchanger.exchange({
      origin: url.origin,
      method: prepared.verb,
      path: `${url.pathname}${url.search}`,
      headers,
      body: prepared.body,
      archive: prepared.archive,
      signal,
    })
    this.#cluster.saw(answered.index)
    if (answered.status < 300) this.#cluster.wrote(prepared, this.#now())
    if (answered.status === 429) this.pace.refused()
    else if (prepared.archive === undefined) this.pace.answered(answered.ms)
    return answered
  }

  /** Builds the error for a failed attempt. `elsewhere` is true if the request may succeed on another node. */
  #attemptError(
    call: AddressedRequest,
    deadline: Deadline,
    error: ExchangeError,
    { effect, isRedirected }: { readonly effect: VaultEffect; readonly isRedirected: boolean },
    redact: Redact,
  ): { error: unknown; retryable: boolean; elsewhere: boolean } {
    const where = `${call.method} ${call.path}`
    if (error.kind === 'aborted' && !deadline.aborted) {
      const text = `${where}: no response from ${call.address} within ${NODE_TIMEOUT_MS} ms`
      return { error: new VaultError('vault-timeout', text, call, { effect }), retryable: true, elsewhere: true }
    }
    if (error.kind === 'aborted')
      return { error: this.#abortError(call, deadline, effect, error.cause), retryable: false, elsewhere: false }
    if (error.kind === 'too-large') {
      const text =
        call.archive === 'wanted'
          ? `${where}: the snapshot is larger than 1 GiB`
          : `${where}: the response is larger than ${this.#maxResponseBytes} bytes and was discarded; increase maxResponseBytes if this size is expected`
      return { error: new VaultError('vault-too-large', text, call, { effect }), retryable: false, elsewhere: false }
    }
    const failure = explainFailure(error.cause, error.sent, isRedirected ? "that node's api_addr" : this.#addressFrom)
    const node = isRedirected ? `the node that ${call.address} redirects to` : `Vault at ${call.address}`
    const text = redact(`${where}: cannot reach ${node}: ${failure.text}`)
    const { code, retryable } = failure
    const vaultError = new VaultError(code, text, call, { effect, cause: error.cause })
    const hint = this.#failureHints[code]
    if (hint !== undefined) vaultError.hint = hint
    // A certificate error or a proxy's rule may affect only this node, so another node may still work.
    return {
      error: vaultError,
      retryable,
      elsewhere: retryable || code === 'vault-tls' || error.cause instanceof ProxyError,
    }
  }

  /** Returns the error for an aborted call: the caller's abort reason, or a 'vault-timeout' error. */
  #abortError(call: VaultCall, deadline: Deadline, effect: VaultEffect, reason: unknown): unknown {
    if (deadline.byCaller) return deadline.signal.reason
    if (!deadline.aborted) return reason
    const advice =
      effect === 'unknown'
        ? 'the write may have succeeded, so check the current state before retrying'
        : 'increase VAULT_CLIENT_TIMEOUT or try again'
    const text = `${call.method} ${call.path}: no response from ${call.address} within ${this.#timeFor(call)} ms; ${advice}`
    return new VaultError('vault-timeout', text, call, { effect })
  }
}

function interpretAttempt(prepared: Prepared, token: Sensitive<string>, attempted: AttemptResult): VaultAnswer {
  const { call, answered, effect } = attempted
  if (answered.archive !== undefined) return { status: answered.status, body: null, archive: answered.archive }
  return interpretResponse(answered, call, effect, redactorFor(prepared, token), prepared.exactNumbers)
}

function isHarmless(error: ExchangeError): boolean {
  return error.kind === 'failed' ? explainFailure(error.cause, error.sent).beforeEffect : !error.sent
}

function atLeast(setting: string, value: number, least: number): number {
  if (Number.isFinite(value) && value >= least) return value
  throw badSetting(setting, `${setting} must be a number greater than or equal to ${least}`)
}
