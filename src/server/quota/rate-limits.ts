/**
 * Rate-limit quotas: finds the rule for a request and checks whether the client has exceeded its limit (security
 * statement S30). If there are no rules, the check costs nothing.
 *
 * Only the most specific rule applies: an exact path, then the longest path ending in `*`, then the mount, then the
 * global rule. Like policies and routes, rules are matched against the canonical path, so a client cannot bypass a rule
 * by spelling a path differently. The trailing slash of a list request is ignored.
 *
 * The rules are stored as one document, and their counters are kept in memory. Unsealing resets all counters. Rewriting
 * a rule resets the counters of that rule. Vault's per-role login limits are not supported.
 */
import { KeyedMutex } from '../../base/concurrency/index.ts'
import { invalidRequest } from '../logical/index.ts'
import type { Storage } from '../storage/index.ts'
import { type Limit, Limiter } from './bucket.ts'

export interface RateLimitRule extends Limit {
  readonly name: string
  /** The mount path, such as `secret/`. Empty for a global rule. */
  readonly mount: string
  /** The path under the mount, which may end in `*`. Empty for the whole mount. */
  readonly suffix: string
}

export interface RateLimitConfig {
  /** Paths that are exempt from all rate limits. Each may end in `*`. */
  readonly exemptPaths: readonly string[]
  /** Whether rejected requests are written to the audit log. */
  readonly auditRefusals: boolean
  /** Whether responses include headers with the remaining quota. */
  readonly responseHeaders: boolean
}

export type Verdict =
  | { readonly kind: 'unlimited' }
  | {
      readonly kind: 'within' | 'exceeded'
      readonly limit: number
      readonly remaining: number
      readonly waitSeconds: number
    }

interface Document {
  readonly version: 1
  readonly rules: readonly RateLimitRule[]
  readonly config: RateLimitConfig
}

interface Counted {
  readonly rule: RateLimitRule
  readonly limiter: Limiter
}

/** The storage key of the document that contains all rules, relative to the storage view. */
const KEY = 'rate-limits'
const EMPTY_RATE_LIMITS: Document = {
  version: 1,
  rules: [],
  config: { exemptPaths: [], auditRefusals: false, responseHeaders: false },
}
const UNLIMITED: Verdict = { kind: 'unlimited' }

export class RateLimits {
  readonly #storage: Storage
  readonly #turns = new KeyedMutex()
  #document = EMPTY_RATE_LIMITS
  #counted: readonly Counted[] = []

  constructor(storage: Storage) {
    this.#storage = storage
    const bytes = storage.get(KEY)
    if (bytes !== undefined) this.#take(JSON.parse(Buffer.from(bytes).toString('utf8')) as Document)
  }

  get config(): RateLimitConfig {
    return this.#document.config
  }

  /** Sorted by name. */
  list(): readonly RateLimitRule[] {
    return this.#document.rules.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  }

  get(name: string): RateLimitRule | undefined {
    return this.#document.rules.find((rule) => rule.name === name)
  }

  /**
   * Creates or replaces a rule.
   * @throws {LogicalError} if another rule has the same path
   */
  put(rule: RateLimitRule): Promise<void> {
    return this.#change((now) => {
      const others = now.rules.filter(({ name }) => name !== rule.name)
      const same = others.find((other) => rulePath(other) === rulePath(rule))
      if (same !== undefined)
        throw invalidRequest(`quota rule with similar properties exists under the name ${JSON.stringify(same.name)}`)
      return { ...now, rules: [...others, rule] }
    })
  }

  delete(name: string): Promise<void> {
    return this.#change((now) => ({ ...now, rules: now.rules.filter((rule) => rule.name !== name) }))
  }

  configure(change: (now: RateLimitConfig) => RateLimitConfig): Promise<void> {
    return this.#change((now) => ({ ...now, config: change(now.config) }))
  }

  /**
   * Updates the rate limits of a mount that has moved to the path `to`. If `to` is `undefined`, deletes the mount's
   * rate limits.
   */
  async mountMoved(from: string, to: string | undefined): Promise<void> {
    if (!this.#document.rules.some(({ mount }) => mount === from)) return
    await this.#change((now) => ({
      ...now,
      rules: now.rules.flatMap((rule) =>
        rule.mount !== from ? [rule] : to === undefined ? [] : [{ ...rule, mount: to }],
      ),
    }))
  }

  /**
   * Counts a request. `path` is the canonical path, `client` is an address without a port, and `now` is in Unix
   * milliseconds.
   */
  take(path: string, client: string, now: number): Verdict {
    if (this.#counted.length === 0) return UNLIMITED
    const asked = path.endsWith('/') ? path.slice(0, -1) : path
    if (this.config.exemptPaths.some((exempt) => covers(exempt, asked))) return UNLIMITED
    const found = this.#counted.find(({ rule }) => applies(rule, asked))
    if (found === undefined) return UNLIMITED
    // Treat an IPv4 address and its IPv4-mapped IPv6 form as the same client.
    const { allowed, remaining, waitSeconds } = found.limiter.take(client.replace(/^::ffff:/i, ''), now)
    const limit = Math.floor(found.limiter.capacity)
    return { kind: allowed ? 'within' : 'exceeded', limit, remaining, waitSeconds }
  }

  #change(decide: (now: Document) => Document): Promise<void> {
    return this.#turns.run(KEY, async () => {
      const next = decide(this.#document)
      await this.#storage.commit([{ kind: 'put', key: KEY, value: Buffer.from(JSON.stringify(next)) }])
      this.#take(next)
    })
  }

  /** Switches to a new version of the rules document. Unchanged rules keep their counters. */
  #take(document: Document): void {
    const before = this.#counted
    this.#document = document
    this.#counted = document.rules
      .toSorted(bySpecificity)
      .map((rule) => before.find((counted) => counted.rule === rule) ?? { rule, limiter: new Limiter(rule) })
  }
}

/** Returns the rule's full path, as shown by the API. */
export function rulePath({ mount, suffix }: Pick<RateLimitRule, 'mount' | 'suffix'>): string {
  return mount + suffix
}

function applies(rule: RateLimitRule, path: string): boolean {
  if (rule.mount === '') return true
  if (rule.suffix === '') return `${path}/`.startsWith(rule.mount)
  return covers(rulePath(rule), path)
}

/** `pattern` may end in `*`. */
function covers(pattern: string, path: string): boolean {
  if (pattern.endsWith('*')) return path.startsWith(pattern.slice(0, -1))
  return path === (pattern.endsWith('/') ? pattern.slice(0, -1) : pattern)
}

/**
 * Sorts exact paths first, then patterns, then mounts, then the global rule. Within each group, longer paths come
 * first.
 */
function bySpecificity(a: RateLimitRule, b: RateLimitRule): number {
  return rank(a) - rank(b) || rulePath(b).length - rulePath(a).length
}

function rank({ mount, suffix }: RateLimitRule): number {
  if (mount === '') return 3
  if (suffix === '') return 2
  return suffix.endsWith('*') ? 1 : 0
}
