/**
 * The `token` auth method: creates, looks up, renews and revokes tokens.
 *
 * Tokens are stored by `server/token`, not here. `create.ts` decides which tokens a caller may create. `role.ts`
 * defines token roles, which can let a caller create tokens beyond its own privileges.
 */
import {
  type Backend,
  type Field,
  internalError,
  invalidRequest,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NAME,
  permissionDenied,
  router,
  type TokenEntry,
} from '../../logical/index.ts'
import { signedDurationField, stringField } from '../../logical/fields.ts'
import type { Storage } from '../../storage/index.ts'
import { authBlock, type LeaseTtl, type TokenStore } from '../../token/index.ts'
import { CREATION_FIELDS, planCreation } from './create.ts'
import { lookupData } from './lookup.ts'
import { ROLE_NAME, tokenRoleExists, tokenRoleRoutes } from './role-routes.ts'
import { TokenRoleStore } from './role-store.ts'
import { tidyHandler } from '../tidy.ts'

export interface TokenBackendOptions {
  readonly tokens: TokenStore
  /** A dedicated storage view for token roles. */
  readonly storage: Storage
  /** Used to warn about policies that do not exist. */
  readonly policies: { get(name: string): unknown }
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /** Returns the mount's effective lease TTLs, in seconds. */
  readonly leaseTtl: () => LeaseTtl
  /** Returns the entity ID for an alias on this mount, and creates the entity if the alias is new. */
  readonly entityOf: (alias: string) => string | Promise<string>
}

const MOUNT_POINT = 'auth/token/'

const TOKEN: Field = { type: 'string', about: 'The token to operate on.' }
const ACCESSOR: Field = { type: 'string', about: 'The accessor of the token to operate on.' }
const INCREMENT: Field = { type: 'duration', about: 'The requested new TTL, counted from now.' }

const NEEDS_SUDO = /^(?:revoke-orphan|accessors|tidy)(?:\/.*)?$/

export function createTokenBackend(options: TokenBackendOptions): Backend {
  const { tokens, storage, policies, now, leaseTtl, entityOf } = options
  const roles = new TokenRoleStore(storage)
  const tidy = tidyHandler(() => tokens.tidy())

  tokens.onRenewal(MOUNT_POINT, ({ creationTtl, period, role: name }) => {
    const role = name === '' ? undefined : roles.get(name)
    if (name !== '' && role === undefined) {
      throw internalError(
        `failed to renew entry: original token role ${JSON.stringify(name)} could not be found, not renewing`,
      )
    }
    return { ttl: creationTtl, maxTtl: 0, period: role === undefined ? period : role.period, mount: leaseTtl() }
  })

  async function create(
    request: LogicalRequest,
    how: { orphan: boolean; roleName?: string },
  ): Promise<LogicalResponse> {
    const path = request.mountPoint + request.path
    const context = {
      policyExists: (name: string) => policies.get(name) !== undefined,
      roleNamed: (name: string) => roles.get(name),
      leaseTtl: leaseTtl(),
      now: now(),
    }
    const { data, sudo } = request
    const planned = planCreation({ data, caller: callerOf(request), sudo, path, ...how }, context)
    const { entityAlias } = planned
    const entityId = entityAlias === undefined ? planned.token.entityId : await entityOf(entityAlias)
    const { token, entry } = await tokens.create({ ...planned.token, entityId })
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
    about: 'Creates, looks up, renews and revokes tokens.',
    isUnauthenticated: () => false,
    needsSudo: (path) => NEEDS_SUDO.test(path),
    exists: (path) => tokenRoleExists(roles, path),
    handle: router([
      {
        pattern: /create/,
        about: 'Creates a child of the calling token.',
        fields: CREATION_FIELDS,
        operations: { update: (request) => create(request, { orphan: false }) },
      },
      {
        pattern: /create-orphan/,
        about: 'Creates an orphan token (a token with no parent).',
        fields: CREATION_FIELDS,
        operations: { update: (request) => create(request, { orphan: true }) },
      },
      {
        pattern: new RegExp(`create/(?<role_name>${NAME})`),
        about: 'Creates a token using the settings of a token role.',
        fields: { role_name: ROLE_NAME, ...CREATION_FIELDS },
        operations: {
          update: (request, { role_name: name = '' }) => create(request, { orphan: false, roleName: name }),
        },
      },
      ...tokenRoleRoutes(roles, leaseTtl),
      {
        pattern: /lookup/,
        about: 'Returns the properties of a token.',
        fields: { token: { ...TOKEN, in: 'both' } },
        operations: { read: lookup, update: lookup },
      },
      {
        pattern: /lookup-self/,
        about: 'Returns the properties of the calling token.',
        fields: {},
        operations: { read: lookupSelf, update: lookupSelf },
      },
      {
        pattern: /lookup-accessor/,
        about: 'Returns the properties of a token, given its accessor. The token ID is omitted.',
        fields: { accessor: ACCESSOR },
        operations: {
          update: (request) => ({ kind: 'data', data: lookupData(byAccessor(request), '', now()) }),
        },
      },
      {
        pattern: /renew/,
        about: 'Renews a token.',
        fields: { token: TOKEN, increment: INCREMENT },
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
        about: 'Renews the calling token.',
        fields: { increment: INCREMENT },
        operations: { update: (request) => renew(callerOf(request), request, request.clientToken) },
      },
      {
        pattern: /renew-accessor/,
        about: 'Renews a token, given its accessor.',
        fields: { accessor: ACCESSOR, increment: INCREMENT },
        operations: { update: (request) => renew(byAccessor(request), request, '') },
      },
      {
        pattern: /revoke/,
        about: 'Revokes a token and all its children.',
        fields: { token: TOKEN },
        operations: { update: (request) => revoke(tokens.lookup(tokenField(request))) },
      },
      {
        pattern: /revoke-self/,
        about: 'Revokes the calling token and all its children.',
        fields: {},
        operations: { update: (request) => revoke(callerOf(request)) },
      },
      {
        pattern: /revoke-accessor/,
        about: 'Revokes the token with the given accessor, and all its children.',
        fields: { accessor: ACCESSOR },
        operations: { update: (request) => revoke(byAccessor(request)) },
      },
      {
        pattern: /revoke-orphan/,
        about: 'Revokes a token and orphans its children.',
        fields: { token: TOKEN },
        operations: { update: revokeOrphan },
      },
      {
        pattern: /accessors\/?/,
        about: 'Lists the accessors of all tokens.',
        fields: {},
        operations: { list: async () => ({ kind: 'list', keys: await tokens.accessors() }) },
      },
      {
        pattern: /tidy/,
        about: 'Cleans up records left by expired or revoked tokens.',
        fields: {},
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
