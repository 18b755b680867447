/**
 * The token store: creates, looks up, renews and revokes tokens.
 *
 * Invariants:
 * - Only a token's salted HMAC is stored, never the token itself (`record.ts` shows the layout).
 * - A token is valid if it has not expired, has uses left, is not being revoked, and is either an orphan or has a valid
 *   parent. `lookup` checks all of this every time, so a token's descendants become invalid together with that token.
 * - Revocation survives a crash. Its first commit deletes the token. If the token has children, that commit also writes
 *   a marker, which the next startup uses to remove the descendants (security statement S40).
 * - Uses are counted one at a time, and are stored before the request continues (security statement S37).
 *
 * Entities are handled in `identity` and wrapped responses in `wrapping.ts`. Secrets have no leases.
 */
import type { AuthBlock, AuthGrant, TokenEntry } from '../logical/logical.ts'
import { invalidRequest, permissionDenied } from '../logical/errors.ts'
import type { Storage, Write } from '../storage/storage.ts'
import { inSlices, sortInSlices } from '../storage/in-slices.ts'
import { authBlock } from './auth-block.ts'
import { ExpiryIndex } from './expiry.ts'
import { type LoginOptions, planLogin } from './login.ts'
import { ROOT } from './policies.ts'
import type { NewToken } from './new-token.ts'
import { expiryKey, markWrite, openBatchToken, revokingKey, sealBatchToken, type TokenCipher } from './record.ts'
import { TokenRecords } from './records.ts'
import { planRenewal, type Renewal, type RenewalTerms } from './renewal.ts'
import { Salt } from './salt.ts'
import { tidyTokens } from './tidy.ts'
import { BATCH_PREFIX, newAccessor, newServiceToken } from './token-text.ts'
import { KeyedMutex } from '../../base/concurrency/index.ts'

export interface IssuedToken {
  /** The token in plaintext. It cannot be retrieved again later. */
  readonly token: string
  readonly entry: TokenEntry
}

export interface TokenStoreOptions {
  /** A storage view used only for tokens. */
  readonly storage: Storage
  readonly cipher: TokenCipher
  readonly now: () => number
  readonly random: (bytes: number) => Buffer
}

/** The `numUses` value of a token that has no uses left. 0 would mean unlimited. */
const SPENT = -1
/** The maximum number of tokens checked in one `sweep`. */
const SWEEP = 1000

export class TokenStore {
  readonly #options: TokenStoreOptions
  readonly #records: TokenRecords
  readonly #expiry: ExpiryIndex
  readonly #turns = new KeyedMutex()
  /**
   * The IDs of the tokens that are being revoked. These tokens are already invalid. The value is `tree` if the token's
   * descendants are being revoked too, and `alone` otherwise.
   */
  readonly #revoking = new Map<string, 'tree' | 'alone'>()
  readonly #renewals = new Map<string, (entry: TokenEntry) => RenewalTerms>()
  #closed = false

  private constructor(options: TokenStoreOptions, salt: Salt) {
    this.#options = options
    this.#records = new TokenRecords(options.storage, salt)
    this.#expiry = new ExpiryIndex(options.storage)
  }

  /** Opens the token store and completes any interrupted revocations. */
  static async open(options: TokenStoreOptions): Promise<TokenStore> {
    const store = new TokenStore(options, await Salt.open(options.storage, options.random))
    for (const id of options.storage.list('revoking/')) await store.#removeBelow(id)
    return store
  }

  createRoot(): Promise<IssuedToken> {
    return this.create({
      type: 'service',
      parent: undefined,
      policies: [ROOT],
      path: 'auth/token/root',
      meta: null,
      displayName: 'root',
      numUses: 0,
      ttl: 0,
      explicitMaxTtl: 0,
      period: 0,
      renewable: false,
      boundCidrs: [],
      entityId: '',
      noDefaultPolicy: false,
    })
  }

  /**
   * Creates a token. The caller must already have authorized the creation. The `beside` callback returns extra writes
   * to commit together with a service token.
   * @throws {LogicalError} 403 if the parent is no longer valid, 400 if the caller chose a token value that already
   * exists
   */
  async create(wanted: NewToken, beside: (id: string) => readonly Write[] = () => []): Promise<IssuedToken> {
    const { random, now, cipher } = this.#options
    const { ttl, parent, text } = wanted
    const batch = wanted.type === 'batch'
    const token = text ?? newServiceToken(random)
    const creationTime = now()
    const entry: TokenEntry = {
      // The fields are listed because extending a spread copy is slow in V8.
      type: wanted.type,
      policies: wanted.policies,
      path: wanted.path,
      meta: wanted.meta,
      displayName: wanted.displayName,
      numUses: wanted.numUses,
      explicitMaxTtl: wanted.explicitMaxTtl,
      period: wanted.period,
      renewable: wanted.renewable,
      boundCidrs: wanted.boundCidrs,
      entityId: wanted.entityId,
      noDefaultPolicy: wanted.noDefaultPolicy,
      id: batch ? '' : this.#records.idOf(token),
      accessor: batch ? '' : newAccessor(random),
      parent: parent?.id ?? '',
      orphan: parent === undefined,
      creationTime,
      creationTtl: ttl,
      expireTime: ttl === 0 ? null : creationTime + ttl * 1000,
      lastRenewal: null,
      role: '',
    }
    this.#checkParent(parent)
    if (batch) return { token: sealBatchToken(entry, cipher), entry }
    this.#expiry.note(entry.expireTime)
    await this.#turns.run(entry.id, () => {
      this.#checkParent(parent)
      if (text !== undefined && this.#records.read(entry.id) !== undefined) {
        throw invalidRequest('cannot create a token with a duplicate ID')
      }
      return this.#records.insert(entry, beside(entry.id))
    })
    return { token, entry }
  }

  /** Returns a token's entry, or `undefined` if the token or any ancestor is unknown, expired, used up or revoked. */
  lookup(token: string): TokenEntry | undefined {
    if (token === '' || this.#closed) return undefined
    const entry = token.startsWith(BATCH_PREFIX)
      ? this.#records.readBatch(token, () => openBatchToken(token, this.#options.cipher))
      : this.#records.read(this.#records.idOf(token))
    return entry !== undefined && this.#isAlive(entry) ? entry : undefined
  }

  byAccessor(accessor: string): TokenEntry | undefined {
    if (accessor === '' || this.#closed) return undefined
    const entry = this.#records.findAccessor(accessor)
    return entry !== undefined && this.#isAlive(entry) ? entry : undefined
  }

  /** Looks up a valid token by `TokenEntry.id`, which does not reveal the token itself. */
  byId(id: string): TokenEntry | undefined {
    if (!/^h[\da-f]{64}$/.test(id) || this.#closed) return undefined
    const entry = this.#records.read(id)
    return entry !== undefined && this.#isAlive(entry) ? entry : undefined
  }

  /** Yields every valid service token that has an expiry time. Scans all tokens without blocking other requests. */
  async *expiring(): AsyncGenerator<TokenEntry> {
    for await (const entry of this.#records.all()) {
      if (entry.expireTime !== null && this.#isAlive(entry)) yield entry
    }
  }

  /** Returns the sorted accessors of all valid service tokens. Scans all tokens without blocking other requests. */
  async accessors(): Promise<string[]> {
    const accessors: string[] = []
    for await (const entry of this.#records.all()) if (this.#isAlive(entry)) accessors.push(entry.accessor)
    return sortInSlices(accessors)
  }

  /** Consumes one use of a token. Returns `undefined` if it has no uses left. */
  useOnce({ id }: TokenEntry): Promise<TokenEntry | undefined> {
    return this.#turns.run(id, async () => {
      const before = this.#records.read(id)
      if (before === undefined || !this.#isAlive(before)) return undefined
      if (before.numUses === 0) return before
      const last = before.numUses === 1
      const after = { ...before, numUses: last ? SPENT : before.numUses - 1 }
      // On the last use, also write `revoking/<id>`. If the server crashes, the next startup finds that key and removes
      // the token.
      await this.#records.replace(before, after, last ? [markWrite(revokingKey(id))] : [])
      return after
    })
  }

  /**
   * Runs `change`, which modifies a token's cubbyhole. Operations on the same token run one at a time. If the token
   * becomes invalid while `change` runs, the cubbyhole is emptied afterwards.
   * @throws {LogicalError} 403 if the token is no longer valid
   */
  changeIfActive({ id }: TokenEntry, change: () => Promise<void>): Promise<void> {
    // During its last request, a token already has no uses left. That request must still be able to write to the
    // cubbyhole, so accept the token until it is revoked.
    const isThere = (): boolean => {
      const entry = this.#records.read(id)
      return entry !== undefined && this.#isAlive(this.isSpent(entry) ? { ...entry, numUses: 0 } : entry)
    }
    return this.#turns.run(id, async () => {
      if (!isThere()) throw permissionDenied()
      await change()
      if (isThere()) return
      await this.#records.commit(this.#records.keptRemoval(id))
      throw permissionDenied()
    })
  }

  /**
   * Replaces a token with a new one in a single commit. The old token must have no children. The `beside` callback
   * returns extra writes for the same commit. Returns `undefined` if the old token is no longer valid or has already
   * been replaced.
   */
  replace(
    { id }: TokenEntry,
    wanted: NewToken,
    beside: (id: string) => readonly Write[],
  ): Promise<IssuedToken | undefined> {
    return this.#turns.run(id, async () => {
      const before = this.#records.read(id)
      if (before === undefined || !this.#isAlive(before)) return undefined
      const issued = await this.create(wanted, (next) => [...beside(next), ...this.#records.removal(before)])
      this.#records.forget(id)
      return issued
    })
  }

  isSpent(entry: TokenEntry): boolean {
    return entry.numUses < 0
  }

  /**
   * Revokes a token and all its descendants. Resolves once they have all been removed.
   * @throws {LogicalError} 400 for a batch token, which stays valid until it expires or its parent becomes invalid
   */
  async revoke(entry: TokenEntry): Promise<void> {
    refuseBatch(entry, 'revoked')
    const { id } = entry
    await this.#whileRevoking(id, 'tree', async () => {
      const isFinished = await this.#turns.run(id, async () => {
        const stored = this.#records.read(id)
        if (stored === undefined) return false
        // The token is already invalid, so it cannot get more children.
        const isLeaf = !this.#records.hasChildren(id)
        const writes = this.#records.removal(stored)
        if (!isLeaf) writes.push(markWrite(revokingKey(id)))
        else if (this.isSpent(stored)) writes.push({ kind: 'delete', key: revokingKey(id) })
        await this.#records.commit(writes)
        this.#records.forget(id)
        return isLeaf
      })
      if (!isFinished) await this.#removeBelow(id)
    })
  }

  /** Revokes a token and turns its direct children into orphans. */
  async revokeOrphan(entry: TokenEntry): Promise<void> {
    refuseBatch(entry, 'revoked')
    const { id } = entry
    await this.#whileRevoking(id, 'alone', async () => {
      // Lock the child tokens too, so that an update to a child cannot interleave with this revocation.
      const inTurns = [id, ...this.#records.children(id)].reduceRight<() => Promise<void>>(
        (next, key) => () => this.#turns.run(key, next),
        async () => {
          const stored = this.#records.read(id)
          await this.#records.orphanChildren(id, stored === undefined ? [] : this.#records.removal(stored))
          this.#records.forget(id)
        },
      )
      await inTurns()
      // A new child token may have been stored while the others were being orphaned, so repeat that step.
      await this.#records.orphanChildren(id)
    })
  }

  /**
   * Revokes every stored token that was created under a path such as `auth/approle/`. Called when an auth mount is
   * removed. Scans all tokens.
   */
  async revokeByPath(prefix: string): Promise<void> {
    for await (const entry of this.#records.all()) {
      if (entry.path.startsWith(prefix)) await this.revoke(entry)
    }
  }

  /**
   * Registers a callback that runs whenever a token from this auth mount is renewed. The callback returns the current
   * TTL settings, or rejects the renewal. `mountPoint` ends in `/`.
   */
  onRenewal(mountPoint: string, terms: (entry: TokenEntry) => RenewalTerms): void {
    this.#renewals.set(mountPoint, terms)
  }

  /**
   * Renews a token. `increment` is in seconds, and 0 uses the issuing auth method's TTL.
   * @throws {LogicalError} if the token cannot be renewed
   */
  async renew(entry: TokenEntry, increment: number): Promise<Renewal> {
    refuseBatch(entry, 'renewed')
    const { id } = entry
    return this.#turns.run(id, async () => {
      const before = this.#records.read(id)
      if (before === undefined || !this.#isAlive(before)) throw invalidRequest('token not found')
      const renewal = planRenewal(before, increment, this.#termsFor(before), this.#options.now())
      this.#expiry.note(renewal.entry.expireTime)
      await this.#records.replace(before, renewal.entry)
      return renewal
    })
  }

  async login(
    grant: AuthGrant,
    options: LoginOptions,
  ): Promise<{ readonly auth: AuthBlock; readonly warnings: readonly string[] }> {
    const planned = planLogin(grant, options, this.#options.now())
    const entityId = (await options.entity?.()) ?? ''
    const { token, entry } = await this.create({ ...planned.token, entityId })
    return { auth: authBlock(token, entry, planned.token.ttl), warnings: planned.warnings }
  }

  /** Removes a limited batch of expired tokens, along with their descendants. Resolves with the number removed. */
  async sweep(now: number): Promise<number> {
    const due = this.#expiry.due(now, SWEEP)
    const expired: string[] = []
    const stale: string[] = []
    for await (const { id, key } of inSlices(due)) {
      const entry = this.#records.read(id)
      const time = entry?.expireTime ?? undefined
      if (time === undefined || key !== expiryKey(time, id)) stale.push(key)
      else if (time <= now) expired.push(id)
    }
    await this.#records.commit(stale.map((key) => ({ kind: 'delete', key })))
    return this.#records.removeTrees(expired)
  }

  /** Removes all expired tokens and any leftover token data. */
  async tidy(): Promise<void> {
    while ((await this.sweep(this.#options.now())) > 0);
    await tidyTokens(this.#options.storage, this.#records)
  }

  /** Clears all token state from memory when the server is sealed. Later lookups find no tokens. */
  reset(): void {
    this.#closed = true
    this.#records.clear()
    this.#revoking.clear()
    this.#renewals.clear()
  }

  /**
   * Finishes a revocation by removing the remaining data of the token and its descendants. Then deletes the key
   * `revoking/<id>`, which flags an unfinished revocation.
   */
  async #removeBelow(id: string): Promise<void> {
    await this.#records.removeTrees([id])
    await this.#records.commit([{ kind: 'delete', key: revokingKey(id) }])
  }

  async #whileRevoking(id: string, reach: 'tree' | 'alone', work: () => Promise<void>): Promise<void> {
    this.#revoking.set(id, reach)
    try {
      await work()
    } finally {
      this.#revoking.delete(id)
    }
  }

  /**
   * Checks that the parent token is still valid. The parent is read again, because the entry that the caller passed may
   * be stale.
   */
  #checkParent(parent: TokenEntry | undefined): void {
    if (parent === undefined) return
    const stored = this.#records.read(parent.id)
    if (stored === undefined || !this.#isAlive(stored)) throw permissionDenied()
  }

  #isAlive(entry: TokenEntry): boolean {
    if (this.#revoking.has(entry.id)) return false
    const now = this.#options.now()
    let current: TokenEntry | undefined = entry
    while (current !== undefined) {
      if (current.expireTime !== null && current.expireTime <= now) return false
      if (current.numUses < 0 || this.#revoking.get(current.id) === 'tree') return false
      if (current.orphan) return true
      current = this.#records.read(current.parent)
    }
    return false
  }

  #termsFor(entry: TokenEntry): RenewalTerms {
    for (const [mountPoint, terms] of this.#renewals) if (entry.path.startsWith(mountPoint)) return terms(entry)
    throw invalidRequest('lease is not renewable')
  }
}

function refuseBatch({ type }: TokenEntry, what: string): void {
  if (type === 'batch') throw invalidRequest(`batch tokens cannot be ${what}`)
}
