/**
 * Formats audit log lines the way Vault does: one JSON object per line, with empty keys omitted. Pure.
 *
 * Errors are logged in plaintext, so an error message must never contain a submitted value.
 */
import { type JsonObject, stringifyJson } from '../../base/json/index.ts'
import { formatInstant } from '../logical/duration.ts'
import type { AuthBlock, Operation, TokenEntry, WrapInfo } from '../logical/index.ts'
import { PLAINTEXT_HASHER, type Hasher } from './hash.ts'

/** The information available about a request when its audit line is written. */
export interface AuditedRequest {
  readonly id: string
  readonly operation: Operation | 'help'
  /** The request path, without the `/v1/` prefix. */
  readonly path: string
  readonly data: JsonObject | undefined
  readonly clientToken: string
  /** The request headers that the operator configured to be logged. */
  readonly headers: readonly { readonly name: string; readonly value: string; readonly hmac: boolean }[]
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
  /** Whether to log every secret in plaintext. Defaults to false. */
  readonly logRaw: boolean
  /** Text to prepend to each line. Empty by default. */
  readonly prefix: string
}

/**
 * Creates the line formatter for one device. The formatter caches the JSON of tokens, mounts and policy lists. Each
 * cache entry lasts until its token, mount or list is garbage-collected.
 */
export function createEntries(deviceHasher: Hasher, options: EntryOptions) {
  const { prefix } = options
  const hasher = options.logRaw ? PLAINTEXT_HASHER : deviceHasher
  const callers = new WeakMap<TokenEntry, string>()
  const mounts = new WeakMap<AuditedMount, string>()
  const grants = new WeakMap<readonly string[], string>()
  /**
   * Caches the `auth` and `request` JSON of each request's audit line, so that the line for the response can reuse it.
   */
  const subjects = new WeakMap<AuditedRequest, string>()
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
    return member('auth', `{${members(callerMembers(request, caller), uses, results)}}`)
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
    const { mount, caller, clientToken, data } = request
    return member(
      'request',
      `{${members(
        member('id', text(request.id)),
        // Omit `client_id` if the token has no entity. Vault differs here: it derives a client ID from the token's
        // policies.
        caller === undefined ? '' : optional('client_id', caller.entityId),
        member('operation', text(request.operation)),
        mount === undefined ? '' : mountMembers(mount),
        clientToken === '' ? '' : member('client_token', text(hasher.text(clientToken))),
        caller === undefined ? '' : optional('client_token_accessor', caller.accessor, accessor),
        NAMESPACE,
        member('path', text(request.path)),
        data === undefined ? '' : member('data', hashed(data, mount?.config.auditNonHmacRequestKeys)),
        headersMember(request),
        member('remote_address', text(request.remoteAddress)),
        member('remote_port', String(request.remotePort)),
        request.wrapTtl === undefined || request.wrapTtl === 0 ? '' : member('wrap_ttl', String(request.wrapTtl)),
      )}}`,
    )
  }

  /** Returns the `auth` and `request` members, which are the same in the request line and the response line. */
  function subject(request: AuditedRequest): string {
    return getOrBuild(subjects, request, () => members(authMember(request), requestMember(request)))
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

  function headersMember({ headers }: AuditedRequest): string {
    if (headers.length === 0) return ''
    const entries = headers.map(
      ({ name, value, hmac }) => `${text(name)}:${JSON.stringify([hmac ? hasher.text(value) : value])}`,
    )
    return member('headers', `{${members(...entries)}}`)
  }

  function line(type: 'request' | 'response', time: number, rest: readonly string[]): string {
    return `${prefix}{${members(member('time', text(new Date(time).toISOString())), member('type', text(type)), ...rest)}}\n`
  }

  const requestLine = (about: string, { time }: AuditedRequest, error: string | undefined): string =>
    line('request', time, [about, errorMember(error)])
  const responseLine = (
    about: string,
    request: AuditedRequest,
    response: AuditedResponse,
    error: string | undefined,
  ): string => line('response', response.time, [about, responseMember(request, response), errorMember(error)])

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
    test: (time: number): string => line('request', time, [TEST_REQUEST]),
    /** Formats a request line. `error` is set if the request was rejected before it reached a backend. */
    request: (request: AuditedRequest, error: string | undefined): string =>
      requestLine(subject(request), request, error),
    response: (request: AuditedRequest, response: AuditedResponse, error: string | undefined): string =>
      responseLine(subject(request), request, response, error),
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
const NAMESPACE = member('namespace', '{"id":"root"}')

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
function members(...parts: readonly string[]): string {
  let out = ''
  for (const part of parts) if (part !== '') out += out === '' ? part : `,${part}`
  return out
}
function text(value: string): string {
  return JSON.stringify(value)
}

function getOrBuild<K extends object>(kept: WeakMap<K, string>, key: K, make: () => string): string {
  const known = kept.get(key)
  if (known !== undefined) return known
  const made = make()
  kept.set(key, made)
  return made
}
