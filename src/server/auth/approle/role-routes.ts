/** Routes for `role`, `role/:name` and the role's individual settings. */
import { isGiven, stringField } from '../../logical/fields.ts'
import {
  invalidRequest,
  type JsonObject,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NAME,
  type PathParameters,
  type Route,
  unsupportedPath,
} from '../../logical/index.ts'
import type { LeaseTtl } from '../../token/index.ts'
import { newUuid } from '../../logical/uuid.ts'
import { changeRole, newRole, type Role, showDeprecated, showRole } from './role.ts'
import type { RoleStore } from './role-store.ts'
import type { SecretIdStore } from './secret-id-store.ts'

export interface RoleRoutesOptions {
  readonly roles: RoleStore
  readonly secretIds: SecretIdStore
  readonly random: (bytes: number) => Buffer
  readonly leaseTtl: () => LeaseTtl
}

const KEY_BYTES = 32
const MAX_NAME = 4096

const ROLE_PATH = new RegExp(`^role/(${NAME})$`)

/** Checks whether the role at `path` exists. Returns `undefined` if `path` is not a role path. */
export function roleExists(roles: RoleStore, path: string): boolean | undefined {
  const name = ROLE_PATH.exec(path)?.[1]
  return name === undefined ? undefined : roles.get(name.toLowerCase()) !== undefined
}

export function roleName({ role_name: name = '' }: PathParameters): string {
  return name.toLowerCase()
}

export function roleRoutes({ roles, secretIds, random, leaseTtl }: RoleRoutesOptions): Route[] {
  async function write(request: LogicalRequest, parameters: PathParameters): Promise<LogicalResponse> {
    const name = roleName(parameters)
    if (name.length > MAX_NAME) throw invalidRequest(`role_name is longer than maximum of ${MAX_NAME} bytes`)
    const creating = request.operation === 'create'
    let warnings: readonly string[] = []
    await roles.change(name, (current) => {
      // The ACL check authorized this request as either a create or an update, depending on whether the role existed.
      // Fail if a concurrent request has created or deleted the role since then.
      if (!creating && current === undefined) {
        throw new LogicalError('unsupported-path', `role name ${JSON.stringify(name)} doesn't exist`, 'bare')
      }
      if (creating && current !== undefined) throw invalidRequest('another request just created this role: try again')
      const base = current ?? newRole(name, random(KEY_BYTES), newUuid(random))
      const changed = changeRole(request.data, base, { creating, lease: leaseTtl() })
      warnings = changed.warnings
      return changed.role
    })
    return { kind: 'none', warnings }
  }

  /** Updates an existing role. An unknown role is reported as an unsupported path. */
  async function change(name: string, data: JsonObject): Promise<LogicalResponse> {
    let warnings: readonly string[] = []
    await roles.change(name, (current) => {
      if (current === undefined) throw unsupportedPath()
      const changed = changeRole(data, current, { creating: false, lease: leaseTtl() })
      warnings = changed.warnings
      return changed.role
    })
    return { kind: 'none', warnings }
  }

  function read(show: (role: Role) => JsonObject, warnings: readonly string[] = []) {
    return (_: LogicalRequest, parameters: PathParameters): LogicalResponse => {
      const role = roles.get(roleName(parameters))
      return role === undefined ? { kind: 'none' } : { kind: 'data', data: show(role), warnings }
    }
  }

  function settingRoute([path, setting]: readonly [string, Setting]): Route {
    return {
      pattern: new RegExp(`role/(?<role_name>${NAME})/${path}`),
      operations: {
        read: read(setting.show, setting.warnings),
        update: ({ data }, parameters) => {
          const given = setting.fields.filter((field) => isGiven(data, field))
          if (roles.get(roleName(parameters)) === undefined) throw unsupportedPath()
          if (given.length === 0) throw invalidRequest(`missing ${setting.missing}`)
          return change(roleName(parameters), Object.fromEntries(given.map((field) => [field, data[field] ?? null])))
        },
        delete: (_, parameters) => {
          if (roles.get(roleName(parameters)) === undefined) return { kind: 'none' }
          return change(roleName(parameters), setting.reset)
        },
      },
    }
  }

  return [
    {
      pattern: /role\/?/,
      operations: { list: () => ({ kind: 'list', keys: roles.all().map(({ name }) => name) }) },
    },
    {
      pattern: new RegExp(`role/(?<role_name>${NAME})`),
      operations: {
        read: read(showRole),
        update: write,
        delete: async (_, parameters) => {
          const role = await roles.remove(roleName(parameters))
          if (role !== undefined) await secretIds.removeFolder(role.folder)
          return { kind: 'none' }
        },
      },
    },
    {
      pattern: new RegExp(`role/(?<role_name>${NAME})/role-id`),
      operations: {
        read: read(({ roleId }) => ({ role_id: roleId })),
        update: ({ data }, parameters) => {
          if (roles.get(roleName(parameters)) === undefined) throw unsupportedPath()
          const roleId = (stringField(data, 'role_id') ?? '').trim()
          if (roleId === '') throw invalidRequest('missing role_id')
          return change(roleName(parameters), { role_id: roleId })
        },
      },
    },
    ...Object.entries(SETTINGS).map(settingRoute),
  ]
}

/** A role setting that has its own API path. */
interface Setting {
  /** The request fields that a write accepts. */
  readonly fields: readonly string[]
  /** The field name to report when a write includes none of `fields`. */
  readonly missing: string
  readonly show: (role: Role) => JsonObject
  /** The default values that a delete restores. */
  readonly reset: JsonObject
  readonly warnings?: readonly string[]
}

function shown(role: Role, field: string): JsonObject {
  return { [field]: showRole(role)[field] ?? null }
}

/**
 * Defines the endpoint for a role setting that has a single field. For example, the field `token_ttl` gets the path
 * `token-ttl`.
 */
function plain(field: string, reset: number | boolean | []): Setting {
  return { fields: [field], missing: field, show: (role) => shown(role, field), reset: { [field]: reset } }
}

const SETTINGS: Readonly<Record<string, Setting>> = {
  'bind-secret-id': plain('bind_secret_id', true),
  'secret-id-num-uses': plain('secret_id_num_uses', 0),
  'secret-id-ttl': plain('secret_id_ttl', 0),
  'token-num-uses': plain('token_num_uses', 0),
  'token-ttl': plain('token_ttl', 0),
  'token-max-ttl': plain('token_max_ttl', 0),
  // `changeRole` rejects changes to this setting once the role exists.
  'local-secret-ids': plain('local_secret_ids', false),
  policies: {
    fields: ['token_policies', 'policies'],
    missing: 'token_policies',
    show: (role) => ({ ...shown(role, 'token_policies'), ...pick(showDeprecated(role), 'policies') }),
    reset: { token_policies: [] },
  },
  period: {
    fields: ['token_period', 'period'],
    missing: 'period',
    show: (role) => ({ ...shown(role, 'token_period'), ...pick(showDeprecated(role), 'period') }),
    reset: { token_period: 0 },
  },
  'secret-id-bound-cidrs': plain('secret_id_bound_cidrs', []),
  'token-bound-cidrs': plain('token_bound_cidrs', []),
  'bound-cidr-list': {
    fields: ['bound_cidr_list'],
    missing: 'bound_cidr_list',
    show: (role) => ({ bound_cidr_list: showRole(role)['secret_id_bound_cidrs'] ?? null }),
    reset: { bound_cidr_list: [] },
    warnings: [
      'The "bound_cidr_list" field is deprecated and will be removed. Please use "secret_id_bound_cidrs" instead.',
    ],
  },
}

function pick(data: JsonObject, field: string): JsonObject {
  const value = data[field]
  return value === undefined ? {} : { [field]: value }
}
