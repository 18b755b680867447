/**
 * The `token` auth method: creates, looks up, renews and revokes tokens.
 *
 * Tokens are stored by `server/token`, not here. `create.ts` decides which tokens a caller may create.
 */
import {
  type Backend,
  invalidRequest,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  permissionDenied,
  router,
  type TokenEntry,
} from '../../logical/index.ts'
import { signedDurationField, stringField } from '../../logical/fields.ts'
import { authBlock, type LeaseTtl, type TokenStore } from '../../token/index.ts'
import { planCreation } from './create.ts'
import { lookupData } from './lookup.ts'
import { tidyHandler } from '../tidy.ts'

export interface TokenBackendOptions {
  readonly tokens: TokenStore
  /** Used to warn about policies that do not exist. */
  readonly policies: { get(name: string): unknown }
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /** Returns the mount's effective lease TTLs, in seconds. */
  readonly leaseTtl: () => LeaseTtl
}

const MOUNT_POINT = 'auth/token/'

const NEEDS_SUDO = /^(?:revoke-orphan|accessors|tidy)(?:\/.*)?$/

export function createTokenBackend(options: TokenBackendOptions): Backend {
  const { tokens, policies, now, leaseTtl } = options
  const tidy = tidyHandler(() => tokens.tidy())

  tokens.onRenewal(MOUNT_POINT, ({ creationTtl, period, role }) => {
    // The role decided the token's lifetime, so a renewal without it could exceed that.
    if (role !== '') throw invalidRequest('a token from a token role cannot be renewed: this server has no token roles')
    return { ttl: creationTtl, maxTtl: 0, period, mount: leaseTtl() }
  })

  async function create(request: LogicalRequest, how: { orphan: boolean }): Promise<LogicalResponse> {
    const path = request.mountPoint + request.path
    const context = {
      policyExists: (name: string) => policies.get(name) !== undefined,
      leaseTtl: leaseTtl(),
      now: now(),
    }
    const { data, sudo } = request
    const planned = planCreation({ data, caller: callerOf(request), sudo, path, ...how }, context)
    const { token, entry } = await tokens.create(planned.token)
    return { kind: 'auth', auth: authBlock(token, entry, planned.token.ttl), warnings: planned.warnings }
  }

  async function renew(entry: TokenEntry, { data }: LogicalRequest, shown: string): Promise<LogicalResponse> {
    const renewal = await tokens.renew(entry, Math.max(0, signedDurationField(data, 'increment') ?? 0))
    return { kind: 'auth', auth: authBlock(shown, renewal.entry, renewal.ttl), warnings: renewal.warnings }
  }

  async function revoke(entry: TokenEntry | undefined): Promise<LogicalResponse> {
    if (entry !== undefined) await tokens.revoke(entry)
    return { kind: 'none' }
  }

  async function revokeOrphan(request: LogicalRequest): Promise<LogicalResponse> {
    const entry = tokens.lookup(tokenField(request))
    if (entry === undefined) throw invalidRequest('token to revoke not found')
    if (!request.sudo) throw invalidRequest('root or sudo privileges required to revoke and orphan')
    await tokens.revokeOrphan(entry)
    return { kind: 'none' }
  }

  function byAccessor({ data }: LogicalRequest): TokenEntry {
    const accessor = stringField(data, 'accessor') ?? ''
    if (accessor === '') throw new LogicalError('invalid-request', 'missing accessor', 'wrapped')
    const entry = tokens.byAccessor(accessor)
    if (entry === undefined) throw new LogicalError('invalid-request', 'invalid accessor', 'wrapped')
    return entry
  }

  function lookup(request: LogicalRequest): LogicalResponse {
    const token = tokenField(request)
    const entry = tokens.lookup(token)
    if (entry === undefined) throw new LogicalError('permission-denied', 'bad token', 'bare')
    return { kind: 'data', data: lookupData(entry, token, now()) }
  }

  function lookupSelf(request: LogicalRequest): LogicalResponse {
    return { kind: 'data', data: lookupData(callerOf(request), request.clientToken, now()) }
  }

  return {
    type: 'token',
    isUnauthenticated: () => false,
    needsSudo: (path) => NEEDS_SUDO.test(path),
    exists: () => undefined,
    handle: router([
      {
        pattern: /create/,
        operations: { update: (request) => create(request, { orphan: false }) },
      },
      {
        pattern: /create-orphan/,
        operations: { update: (request) => create(request, { orphan: true }) },
      },
      {
        pattern: /lookup/,
        operations: { read: lookup, update: lookup },
      },
      {
        pattern: /lookup-self/,
        operations: { read: lookupSelf, update: lookupSelf },
      },
      {
        pattern: /lookup-accessor/,
        operations: {
          update: (request) => ({ kind: 'data', data: lookupData(byAccessor(request), '', now()) }),
        },
      },
      {
        pattern: /renew/,
        operations: {
          update: (request) => {
            const token = tokenField(request)
            const entry = tokens.lookup(token)
            if (entry === undefined) throw invalidRequest('token not found')
            return renew(entry, request, token)
          },
        },
      },
      {
        pattern: /renew-self/,
        operations: { update: (request) => renew(callerOf(request), request, request.clientToken) },
      },
      {
        pattern: /renew-accessor/,
        operations: { update: (request) => renew(byAccessor(request), request, '') },
      },
      {
        pattern: /revoke/,
        operations: { update: (request) => revoke(tokens.lookup(tokenField(request))) },
      },
      {
        pattern: /revoke-self/,
        operations: { update: (request) => revoke(callerOf(request)) },
      },
      {
        pattern: /revoke-accessor/,
        operations: { update: (request) => revoke(byAccessor(request)) },
      },
      {
        pattern: /revoke-orphan/,
        operations: { update: revokeOrphan },
      },
      {
        pattern: /accessors\/?/,
        operations: { list: async () => ({ kind: 'list', keys: await tokens.accessors() }) },
      },
      {
        pattern: /tidy/,
        operations: { update: tidy },
      },
    ]),
  }
}

function callerOf({ caller }: LogicalRequest): TokenEntry {
  if (caller === undefined) throw permissionDenied()
  return caller
}

function tokenField({ data }: LogicalRequest): string {
  const token = stringField(data, 'token') ?? ''
  if (token === '') throw invalidRequest('missing token ID')
  return token
}
