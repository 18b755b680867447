/**
 * Wrapping tokens. Each one stores a single response until it is unwrapped or expires.
 *
 * Invariants:
 * - The response is stored at `wrapped/<id>`, and is written and deleted in the same commits as the token's record. A
 *   response never exists without its token, and a used or expired token leaves nothing behind.
 * - A response can be unwrapped only once. The token's single use is consumed and stored before the response is read
 *   (security statements S28 and S37).
 * - Rewrapping moves the response to the new token in one commit, so after a crash exactly one of the two tokens has
 *   it.
 *
 * A wrapping token is an orphan, so it outlives the token that requested the wrapping. The pipeline decides which
 * responses can be wrapped and by whom.
 */
import type { TokenEntry, WrapInfo } from '../logical/logical.ts'
import type { Storage, Write } from '../storage/storage.ts'
import type { NewToken } from './new-token.ts'
import { isWrapping, RESPONSE_WRAPPING } from './policies.ts'
import { TokenRecordError, wrappedKey } from './record.ts'
import type { IssuedToken, TokenStore } from './token-store.ts'

/** A wrapped response and its origin. Stored as JSON: `{"version":1, ...Wrapped}`. */
export interface Wrapped {
  readonly status: number
  /** The response body as JSON, with secrets in plaintext. */
  readonly body: string
  /** The path of the request that produced the response. */
  readonly creationPath: string
  /** Seconds. */
  readonly creationTtl: number
  /** Unix milliseconds. */
  readonly creationTime: number
}

export interface WrappingTokensOptions {
  readonly tokens: TokenStore
  /** The same storage view that `tokens` uses. */
  readonly storage: Storage
  /** Unix milliseconds. */
  readonly now: () => number
}

const VERSION = 1

export class WrappingTokens {
  readonly #options: WrappingTokensOptions

  constructor(options: WrappingTokensOptions) {
    this.#options = options
  }

  /**
   * Wraps a response. `creationTtl` is the wrapping token's TTL and must be at least 1. `wrappedAccessor` is empty if
   * the response contains no accessor.
   */
  async wrap(answer: Omit<Wrapped, 'creationTime'>, wrappedAccessor: string): Promise<WrapInfo> {
    const wrapped: Wrapped = { ...answer, creationTime: this.#options.now() }
    const issued = await this.#options.tokens.create(tokenFor(wrapped), (id) => [putWrapped(id, wrapped)])
    return infoOf(issued, wrapped, wrappedAccessor)
  }

  /**
   * Moves a response to a new wrapping token and revokes the old one. `ttl` is capped at the original TTL, and 0 reuses
   * the original TTL. Returns `undefined` if `token` is not a valid wrapping token.
   */
  async rewrap(token: string, ttl: number): Promise<WrapInfo | undefined> {
    const { tokens, now } = this.#options
    const entry = tokens.lookup(token)
    const found = entry === undefined ? undefined : this.#read(entry)
    if (entry === undefined || found === undefined) return undefined
    const creationTtl = ttl === 0 ? found.creationTtl : Math.min(ttl, found.creationTtl)
    const wrapped: Wrapped = { ...found, creationTtl, creationTime: now() }
    const issued = await tokens.replace(entry, tokenFor(wrapped), (id) => [putWrapped(id, wrapped)])
    return issued === undefined ? undefined : infoOf(issued, wrapped, '')
  }

  /**
   * Returns the wrapped response without consuming the token. Returns `undefined` if the token is unknown, used,
   * expired or not a wrapping token.
   */
  find(token: string): Wrapped | undefined {
    const entry = this.#options.tokens.lookup(token)
    return entry === undefined ? undefined : this.#read(entry)
  }

  /**
   * Unwraps a response and revokes the token, so only the first caller receives the response. Other kinds of token are
   * not affected.
   */
  async take(token: string): Promise<Wrapped | undefined> {
    const { tokens } = this.#options
    const entry = tokens.lookup(token)
    if (entry === undefined || !isWrapping(entry)) return undefined
    const spent = await tokens.useOnce(entry)
    if (spent === undefined) return undefined
    const wrapped = this.#read(spent)
    await tokens.revoke(spent)
    return wrapped
  }

  /**
   * Returns the wrapped response of a token whose single use is already spent. This happens when a client authenticates
   * the unwrap request with the wrapping token itself. The caller of this method must then revoke the token.
   */
  takeSpent(entry: TokenEntry): Wrapped | undefined {
    return this.#options.tokens.isSpent(entry) ? this.#read(entry) : undefined
  }

  #read(entry: TokenEntry): Wrapped | undefined {
    if (!isWrapping(entry)) return undefined
    const bytes = this.#options.storage.get(wrappedKey(entry.id))
    if (bytes === undefined) return undefined
    const { version, ...wrapped } = JSON.parse(Buffer.from(bytes).toString('utf8')) as Wrapped & { version: number }
    if (version !== VERSION)
      throw new TokenRecordError(`a wrapped response has format version ${version}, expected ${VERSION}`)
    return wrapped
  }
}

function tokenFor({ creationPath, creationTtl }: Wrapped): NewToken {
  return {
    type: 'service',
    parent: undefined,
    policies: [RESPONSE_WRAPPING],
    path: creationPath,
    meta: null,
    displayName: '',
    numUses: 1,
    ttl: creationTtl,
    explicitMaxTtl: creationTtl,
    period: 0,
    renewable: false,
    boundCidrs: [],
    entityId: '',
    noDefaultPolicy: true,
  }
}

function putWrapped(id: string, wrapped: Wrapped): Write {
  const value = Buffer.from(JSON.stringify({ version: VERSION, ...wrapped }))
  return { kind: 'put', key: wrappedKey(id), value }
}

function infoOf({ token, entry }: IssuedToken, wrapped: Wrapped, wrappedAccessor: string): WrapInfo {
  const { creationTtl: ttl, creationTime, creationPath } = wrapped
  return { token, accessor: entry.accessor, ttl, creationTime, creationPath, wrappedAccessor }
}
