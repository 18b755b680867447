/**
 * Formats audit log lines the way Vault does: one JSON object per line, with empty keys omitted. Pure.
 *
 * Errors are logged in plaintext, so an error message must never contain a submitted value.
 */
import { type JsonObject, stringifyJson } from '../../base/json/index.ts'
import { formatInstant } from '../logical/duration.ts'
import type { AuthBlock, Operation, TokenEntry, WrapInfo } from '../logical/index.ts'
import type { Hasher } from './hash.ts'

/** The information available about a request when its audit line is written. */
export interface AuditedRequest {
  readonly id: string
  readonly operation: Operation
  /** The request path, without the `/v1/` prefix. */
  readonly path: string
  readonly data: JsonObject | undefined
  readonly clientToken: string
  readonly caller: TokenEntry | undefined
  readonly remoteAddress: string
  readonly remotePort: number
  readonly mount: AuditedMount | undefined
  /** The names of the policies that allowed the request. `undefined` before authorization has been decided. */
  readonly grantedBy: readonly string[] | undefined
  /** Unix milliseconds. */
  readonly time: number
  /** The response-wrapping TTL in seconds. 0 or absent if the response is not wrapped. */
  readonly wrapTtl?: number
}

export interface AuditedMount {
  readonly path: string
  readonly type: string
  readonly accessor: string
  readonly class: 'secret' | 'auth' | 'system'
  /** The names of top-level fields that are logged in plaintext. */
  readonly config: {
    readonly auditNonHmacRequestKeys: readonly string[]
    readonly auditNonHmacResponseKeys: readonly string[]
  }
}

export interface AuditedResponse {
  readonly data: JsonObject | undefined
  readonly auth: AuthBlock | undefined
  readonly warnings: readonly string[]
  readonly time: number
  /** Set for a wrapped response. Nothing else about such a response is logged. */
  readonly wrapInfo?: WrapInfo | undefined
}

export interface EntryOptions {
  /** Whether to hash token accessors. Defaults to true. */
  readonly hmacAccessor: boolean
  readonly elideListResponses: boolean
}

/**
 * Creates the line formatter for one device. The formatter caches the JSON of tokens, mounts and policy lists. Each
 * cache entry lasts until its token, mount or list is garbage-collected.
 */
export function createEntries(hasher: Hasher, options: EntryOptions) {
  const callers = new WeakMap<TokenEntry, string>()
  const tokens = new WeakMap<TokenEntry, string>()
  const mounts = new WeakMap<AuditedMount, string>()
  const grants = new WeakMap<readonly string[], string>()
  /**
   * Caches the `auth` and `request` JSON of each request's audit line, so that the line for the response can reuse it.
   */
  const subjects = new WeakMap<AuditedRequest, string>()
  /** The time of the latest line. Under load, many lines have the same time. */
  let latest = { time: Number.NaN, text: '' }
  const accessor = (value: string) => (options.hmacAccessor ? hasher.text(value) : value)

  function callerMembers(request: AuditedRequest, caller: TokenEntry): string {
    return getOrBuild(callers, caller, () =>
      members(
        member('client_token', text(hasher.text(request.clientToken))),
        optional('accessor', caller.accessor, accessor),
        optional('display_name', caller.displayName),
        member('policies', JSON.stringify(caller.policies)),
        member('token_policies', JSON.stringify(caller.policies)),
        caller.noDefaultPolicy ? member('no_default_policy', 'true') : '',
        caller.meta === null ? '' : member('metadata', JSON.stringify(caller.meta)),
        optional('entity_id', caller.entityId),
        member('token_type', text(caller.type)),
        caller.creationTtl === 0 ? '' : member('token_ttl', String(caller.creationTtl)),
        member('token_issue_time', text(new Date(caller.creationTime).toISOString())),
      ),
    )
  }

  function grantMember(grantedBy: readonly string[]): string {
    return getOrBuild(grants, grantedBy, () => {
      const policies = grantedBy.map((name) => ({ name, namespace_id: 'root', type: name === 'root' ? '' : 'acl' }))
      return member('policy_results', JSON.stringify({ allowed: true, granting_policies: policies }))
    })
  }

  function authMember(request: AuditedRequest): string {
    const { caller, grantedBy, clientToken } = request
    if (caller === undefined) {
      return clientToken === '' ? '' : member('auth', `{${member('client_token', text(hasher.text(clientToken)))}}`)
    }
    const uses = caller.numUses <= 0 ? '' : member('remaining_uses', String(caller.numUses))
    const results = grantedBy === undefined ? '' : grantMember(grantedBy)
    return `"auth":{${callerMembers(request, caller)}${next(uses)}${next(results)}}`
  }

  function mountMembers(mount: AuditedMount): string {
    return getOrBuild(mounts, mount, () =>
      members(
        member('mount_point', text(mount.path)),
        member('mount_type', text(mount.type)),
        member('mount_accessor', text(mount.accessor)),
        member('mount_class', text(mount.class === 'auth' ? 'auth' : 'secret')),
      ),
    )
  }

  function requestMember(request: AuditedRequest): string {
    const { mount, caller, clientToken, data, wrapTtl = 0 } = request
    return (
      `"request":{"id":${text(request.id)}` +
      // Omit `client_id` if the token has no entity. Vault differs here: it derives a client ID from the token's
      // policies.
      (caller === undefined ? '' : next(optional('client_id', caller.entityId))) +
      `,"operation":"${request.operation}"` +
      (mount === undefined ? '' : next(mountMembers(mount))) +
      next(
        caller === undefined
          ? tokenMembers(clientToken, '')
          : getOrBuild(tokens, caller, () => tokenMembers(clientToken, caller.accessor)),
      ) +
      `,"namespace":{"id":"root"},"path":${text(request.path)}` +
      (data === undefined ? '' : `,"data":${hashed(data, mount?.config.auditNonHmacRequestKeys)}`) +
      `,"remote_address":${text(request.remoteAddress)},"remote_port":${request.remotePort}` +
      (wrapTtl === 0 ? '}' : `,"wrap_ttl":${wrapTtl}}`)
    )
  }

  function tokenMembers(token: string, tokenAccessor: string): string {
    return members(
      token === '' ? '' : member('client_token', text(hasher.text(token))),
      optional('client_token_accessor', tokenAccessor, accessor),
    )
  }

  /** Returns the `auth` and `request` members, which are the same in the request line and the response line. */
  function subject(request: AuditedRequest): string {
    return members(authMember(request), requestMember(request))
  }

  function responseMember(request: AuditedRequest, { data, auth, warnings, wrapInfo }: AuditedResponse): string {
    const { mount } = request
    const inside = members(
      auth === undefined ? '' : member('auth', `{${loginMembers(auth)}}`),
      mount === undefined ? '' : mountMembers(mount),
      data === undefined ? '' : member('data', dataText(request, data)),
      warnings.length === 0 ? '' : member('warnings', JSON.stringify(warnings)),
      wrapInfo === undefined ? '' : member('wrap_info', `{${wrapMembers(wrapInfo)}}`),
    )
    return inside === '' ? '' : member('response', `{${inside}}`)
  }

  function wrapMembers(info: WrapInfo): string {
    return members(
      member('ttl', String(info.ttl)),
      member('token', text(hasher.text(info.token))),
      optional('accessor', info.accessor, accessor),
      member('creation_time', text(formatInstant(info.creationTime))),
      member('creation_path', text(info.creationPath)),
      optional('wrapped_accessor', info.wrappedAccessor, accessor),
    )
  }

  function loginMembers(auth: AuthBlock): string {
    return members(
      auth.clientToken === '' ? '' : member('client_token', text(hasher.text(auth.clientToken))),
      optional('accessor', auth.accessor, accessor),
      optional('display_name', auth.displayName),
      member('policies', JSON.stringify(auth.policies)),
      member('token_policies', JSON.stringify(auth.policies)),
      auth.noDefaultPolicy ? member('no_default_policy', 'true') : '',
      auth.metadata === null ? '' : member('metadata', JSON.stringify(auth.metadata)),
      auth.numUses === 0 ? '' : member('num_uses', String(auth.numUses)),
      optional('entity_id', auth.entityId),
      member('token_type', text(auth.tokenType)),
      auth.leaseDuration === 0 ? '' : member('token_ttl', String(auth.leaseDuration)),
    )
  }

  function dataText(request: AuditedRequest, data: JsonObject): string {
    const shown = isElided(request) ? elided(data) : data
    return hashed(shown, request.mount?.config.auditNonHmacResponseKeys)
  }

  /** Serializes `data` with its strings hashed, except under the top-level keys listed in `plaintextKeys`. */
  function hashed(data: JsonObject, plaintextKeys: readonly string[] = []): string {
    if (!plaintextKeys.some((key) => Object.hasOwn(data, key))) return hasher.json(data)
    const entries = Object.entries(data).map(
      ([key, value]) => `${text(key)}:${plaintextKeys.includes(key) ? stringifyJson(value) : hasher.json(value)}`,
    )
    return `{${members(...entries)}}`
  }

  function line(type: 'request' | 'response', time: number, rest: string): string {
    if (time !== latest.time) latest = { time, text: new Date(time).toISOString() }
    return `{"time":"${latest.text}","type":"${type}",${rest}}\n`
  }

  const requestLine = (about: string, { time }: AuditedRequest, error: string | undefined): string =>
    line('request', time, about + next(errorMember(error)))
  const responseLine = (
    about: string,
    request: AuditedRequest,
    response: AuditedResponse,
    error: string | undefined,
  ): string =>
    line('response', response.time, about + next(responseMember(request, response)) + next(errorMember(error)))

  function isElided({ operation }: AuditedRequest): boolean {
    return options.elideListResponses && (operation === 'list' || operation === 'scan')
  }

  return {
    /**
     * Hashes large request and response data ahead of time, yielding to the event loop as it goes. Returns `undefined`
     * if nothing is large enough to need this.
     */
    prepare(request: AuditedRequest, response?: AuditedResponse): Promise<void> | undefined {
      return hasher.prepare(
        subjects.has(request) ? undefined : request.data,
        isElided(request) ? undefined : response?.data,
      )
    },
    /** Formats the test entry that verifies a new device. */
    test: (time: number): string => line('request', time, TEST_REQUEST),
    /** Formats a request line. `error` is set if the request was rejected before it reached a backend. */
    request: (request: AuditedRequest, error: string | undefined): string =>
      requestLine(getOrBuild(subjects, request, subject), request, error),
    response: (request: AuditedRequest, response: AuditedResponse, error: string | undefined): string =>
      responseLine(subjects.get(request) ?? subject(request), request, response, error),
    /** Formats both the request line and the response line. */
    exchange(
      request: AuditedRequest,
      refusal: string | undefined,
      response: AuditedResponse,
      error: string | undefined,
    ): string {
      const about = subject(request)
      return requestLine(about, request, refusal) + responseLine(about, request, response, error)
    },
  }
}

export type Entries = ReturnType<typeof createEntries>

/** Replaces the items of a list response with the number of items. */
function elided(data: JsonObject): JsonObject {
  const { keys, key_info: info } = data
  const out = Object.assign(Object.create(null) as JsonObject, data)
  if (Array.isArray(keys)) out['keys'] = keys.length
  if (typeof info === 'object' && info !== null) out['key_info'] = Object.keys(info).length
  return out
}

const TEST_REQUEST = member('request', '{"operation":"update","path":"sys/audit/test"}')

function errorMember(error: string | undefined): string {
  return error === undefined ? '' : member('error', text(error))
}

/**
 * Formats a JSON member as `"name":value`. `name` is not escaped, so it must be a constant. Callers use an empty string
 * for an omitted member.
 */
function member(name: string, value: string): string {
  return `"${name}":${value}`
}
function optional(name: string, value: string, change: (value: string) => string = (same) => same): string {
  return value === '' ? '' : member(name, text(change(value)))
}
/** Joins members into a flat string, which is cheaper to reuse than a chain of concatenations. */
function members(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join(',')
}
/** Formats a member that follows another one, unless it is omitted. */
function next(part: string): string {
  return part === '' ? '' : `,${part}`
}
function text(value: string): string {
  return stringifyJson(value)
}

function getOrBuild<K extends object>(kept: WeakMap<K, string>, key: K, make: (key: K) => string): string {
  const known = kept.get(key)
  if (known !== undefined) return known
  const made = make(key)
  kept.set(key, made)
  return made
}
