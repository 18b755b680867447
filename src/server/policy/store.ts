/**
 * Stores ACL policies and caches the ACLs compiled from them.
 *
 * Invariant: an edit or deletion takes effect on the next request, including for existing tokens (security statement
 * S53). Once `put` or `delete` resolves, every later `acl` call sees the change. Names are compared ignoring case and
 * surrounding whitespace (security statement S3).
 *
 * Storage layout, in a dedicated barrier view:
 *
 *     acl/<name, percent-encoded>  ->  { "version": 1, "text": "<the policy as written>" }
 *
 * Only the source is stored, and it is parsed again after a restart. `root` and `response-wrapping` are never stored.
 */
import { LRUCache } from 'lru-cache'
import { invalidRequest } from '../logical/errors.ts'
import type { Storage } from '../storage/storage.ts'
import { type Acl, compileAcl } from './acl.ts'
import {
  DEFAULT_POLICY,
  DEFAULT_POLICY_TEXT,
  RESPONSE_WRAPPING_POLICY,
  RESPONSE_WRAPPING_POLICY_TEXT,
  ROOT_POLICY,
} from './fixed.ts'
import { normalizePolicyName, parsePolicy } from './parse.ts'
import type { Policy } from './policy.ts'
import { PolicySyntaxError } from './syntax-error.ts'
import type { TemplateSubject } from './template.ts'
import { parseRecord } from '../../base/json/index.ts'

/** Thrown when a stored policy cannot be read. Requests that depend on the policy fail. */
export class StoredPolicyError extends Error {
  readonly code = 'stored-policy'
}

interface StoredPolicy {
  readonly name: string
  readonly text: string
}

interface PolicyStoreOptions {
  readonly storage: Storage
  /** Unix milliseconds, for rules with an `expiration`. */
  readonly now: () => number
}

const PREFIX = 'acl/'
/**
 * The maximum length of an encoded policy name. The name is part of a storage key, which must fit in every storage
 * backend.
 */
const MAX_NAME_BYTES = 256
/**
 * The maximum number of items in each of two caches. One cache holds parsed policies. The other holds the compiled ACLs
 * of callers without an identity entity.
 */
const MAX_CACHED_POLICIES = 1000
/**
 * The maximum number of cached ACLs per identity entity. The tokens of one entity use only a few combinations of
 * policies.
 */
const MAX_CACHED_PER_SUBJECT = 16

const FIXED: ReadonlyMap<string, StoredPolicy> = new Map([
  [ROOT_POLICY, { name: ROOT_POLICY, text: '' }],
  [RESPONSE_WRAPPING_POLICY, { name: RESPONSE_WRAPPING_POLICY, text: RESPONSE_WRAPPING_POLICY_TEXT }],
])

/** The cache marker for a missing policy. A token may refer to a policy that does not exist. */
const NO_POLICY = 'none'

const NO_SUBJECT = (): undefined => undefined

type CompiledAcls = LRUCache<string, Acl>

export class PolicyStore {
  readonly #storage: Storage
  readonly #now: () => number
  readonly #parsed = new LRUCache<string, Policy | typeof NO_POLICY>({ max: MAX_CACHED_POLICIES })
  readonly #withoutSubject: CompiledAcls = new LRUCache({ max: MAX_CACHED_POLICIES })
  #bySubject = new WeakMap<TemplateSubject, CompiledAcls>()
  #generation = 0

  constructor(options: PolicyStoreOptions) {
    this.#storage = options.storage
    this.#now = options.now
  }

  /** Increases with every policy change. Code that caches an `Acl` must fetch it again when this value changes. */
  get generation(): number {
    return this.#generation
  }

  /** Writes the `default` policy if it does not exist. Called at initialisation. */
  async ensureDefault(): Promise<void> {
    if (this.get(DEFAULT_POLICY) === undefined) await this.put(DEFAULT_POLICY, DEFAULT_POLICY_TEXT)
  }

  get(name: string): StoredPolicy | undefined {
    const wanted = normalizePolicyName(name)
    const fixed = FIXED.get(wanted)
    if (fixed !== undefined) return fixed
    const key = findKey(wanted)
    const bytes = key === undefined ? undefined : this.#storage.get(key)
    return bytes === undefined ? undefined : { name: wanted, text: decodeStored(wanted, bytes) }
  }

  /** Returns the sorted policy names, including `root` but not `response-wrapping`. */
  list(): string[] {
    const stored = this.#storage.list(PREFIX).map(decodeURIComponent)
    return [...stored, ROOT_POLICY].sort()
  }

  /**
   * Validates and stores a policy. `text` is HCL or JSON, optionally base64-encoded. Resolves with warnings for the
   * caller.
   * @throws {LogicalError} 400 if the policy is `root` or `response-wrapping`, is empty, or cannot be parsed
   */
  async put(name: string, text: string): Promise<readonly string[]> {
    const target = normalizePolicyName(name)
    if (FIXED.has(target)) throw invalidRequest(`cannot update ${JSON.stringify(target)} policy`)
    const key = requireKey(target)
    const plain = decodeBase64(text)
    if (plain.trim() === '') throw invalidRequest("'policy' parameter not supplied or empty")
    const { warnings } = parseForClient(target, plain)
    const value = Buffer.from(JSON.stringify({ version: 1, text: plain }))
    await this.#storage.commit([{ kind: 'put', key, value }])
    this.#forget()
    return target === name ? warnings : [`policy name was converted to ${target}`, ...warnings]
  }

  /**
   * Deletes a policy. Does nothing if the policy does not exist.
   * @throws {LogicalError} 400 for `root`, `response-wrapping` and `default`
   */
  async delete(name: string): Promise<void> {
    const target = normalizePolicyName(name)
    if (FIXED.has(target)) throw invalidRequest(`cannot delete ${JSON.stringify(target)} policy`)
    if (target === DEFAULT_POLICY) throw invalidRequest('cannot delete default policy')
    const key = findKey(target)
    if (key === undefined) return
    await this.#storage.commit([{ kind: 'delete', key }])
    this.#forget()
  }

  /**
   * Returns the cached ACL for a set of policy names, compiling it if needed. A policy that does not exist grants
   * nothing. `subject` is called only if a policy contains templates.
   * @throws {RootPolicyError} if `root` is combined with other policies
   * @throws {StoredPolicyError} if one of the policies cannot be read
   */
  acl(names: readonly string[], subject: () => TemplateSubject | undefined = NO_SUBJECT): Acl {
    const key = cacheKey(names)
    const plain = this.#compiled(this.#withoutSubject, names, key, undefined)
    if (!plain.templated) return plain
    const who = subject()
    return who === undefined ? plain : this.#compiled(this.#compiledFor(who), names, key, who)
  }

  #compiled(compiled: CompiledAcls, names: readonly string[], key: string, subject: TemplateSubject | undefined): Acl {
    const cached = compiled.get(key)
    const now = cached?.validUntil === Number.POSITIVE_INFINITY ? 0 : this.#now()
    if (cached !== undefined && now <= cached.validUntil) return cached
    const acl = compileAcl(this.#policies(names), subject, now)
    compiled.set(key, acl)
    return acl
  }

  #compiledFor(subject: TemplateSubject): CompiledAcls {
    const present = this.#bySubject.get(subject)
    if (present !== undefined) return present
    const created: CompiledAcls = new LRUCache({ max: MAX_CACHED_PER_SUBJECT })
    this.#bySubject.set(subject, created)
    return created
  }

  #policies(names: readonly string[]): Policy[] {
    const policies: Policy[] = []
    for (const name of new Set(names.map(normalizePolicyName))) {
      // Only the exact policy name `root` grants root access. A name such as ` Root` does not, although it normalizes
      // to `root` (security statement S3).
      if (name === ROOT_POLICY && !names.includes(ROOT_POLICY)) continue
      const policy = this.#policy(name)
      if (policy !== NO_POLICY) policies.push(policy)
    }
    return policies
  }

  #policy(name: string): Policy | typeof NO_POLICY {
    const parsed = this.#parsed.get(name)
    if (parsed !== undefined) return parsed
    const stored = this.get(name)
    const policy = stored === undefined ? NO_POLICY : parseStored(stored)
    this.#parsed.set(name, policy)
    return policy
  }

  #forget(): void {
    this.#generation += 1
    this.#parsed.clear()
    this.#withoutSubject.clear()
    this.#bySubject = new WeakMap()
  }
}

/**
 * Builds a cache key from policy names. Each name is prefixed with its length, so `["a", "b"]` cannot collide with a
 * single name.
 */
function cacheKey(names: readonly string[]): string {
  let key = ''
  for (const name of names.toSorted()) key += `${name.length}:${name}`
  return key
}

/** Returns the storage key for a policy name, or `undefined` if no policy can have that name. */
function findKey(name: string): string | undefined {
  if (name === '' || name === '.' || name === '..' || !name.isWellFormed()) return undefined
  const key = encodeURIComponent(name)
  return key.length <= MAX_NAME_BYTES ? `${PREFIX}${key}` : undefined
}

function requireKey(name: string): string {
  const key = findKey(name)
  if (key === undefined)
    throw invalidRequest(`a policy name must be 1 to ${MAX_NAME_BYTES} characters long when percent-encoded`)
  return key
}

/**
 * Decodes the policy if it is base64-encoded. HCL and JSON policies always contain characters outside the base64
 * alphabet, so they are never decoded by mistake.
 */
function decodeBase64(text: string): string {
  const compact = text.trim()
  if (compact === '' || compact.length % 4 !== 0 || !/^[A-Za-z0-9+/]+={0,2}$/.test(compact)) return text
  return Buffer.from(compact, 'base64').toString('utf8')
}

function parseForClient(name: string, text: string): Policy {
  try {
    return parsePolicy(name, text)
  } catch (error) {
    if (error instanceof PolicySyntaxError) throw invalidRequest(`failed to parse policy: ${error.message}`)
    throw error
  }
}

function parseStored(stored: StoredPolicy): Policy {
  try {
    return parsePolicy(stored.name, stored.text)
  } catch (cause) {
    throw new StoredPolicyError(`cannot parse stored policy ${JSON.stringify(stored.name)}: write the policy again`, {
      cause,
    })
  }
}

function decodeStored(name: string, bytes: Uint8Array): string {
  const { version, text } = parseRecord(Buffer.from(bytes).toString('utf8')) ?? {}
  if (version === 1 && typeof text === 'string') return text
  throw new StoredPolicyError(
    `stored policy ${JSON.stringify(name)} is not in format version 1: write the policy again`,
  )
}
