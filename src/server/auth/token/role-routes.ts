/** Routes for `roles` and `roles/:name`. See `create.ts` for creating tokens with a role. */
import {
  type Field,
  invalidRequest,
  type LogicalRequest,
  type LogicalResponse,
  NAME,
  type PathParameters,
  type Route,
} from '../../logical/index.ts'
import type { LeaseTtl } from '../../token/index.ts'
import { changeTokenRole, newTokenRole, showTokenRole, TOKEN_ROLE_FIELDS } from './role.ts'
import type { TokenRoleStore } from './role-store.ts'

export const ROLE_NAME: Field = { type: 'string', in: 'path', about: 'The name of the role.' }

const ROLE_PATH = new RegExp(`^roles/(${NAME})$`)

/** Checks whether the role at `path` exists. Returns `undefined` if `path` is not a role path. */
export function tokenRoleExists(roles: TokenRoleStore, path: string): boolean | undefined {
  const name = ROLE_PATH.exec(path)?.[1]
  return name === undefined ? undefined : roles.get(name) !== undefined
}

/** `leaseTtl` returns the mount's effective lease TTLs. */
export function tokenRoleRoutes(roles: TokenRoleStore, leaseTtl: () => LeaseTtl): Route[] {
  async function write(
    { data, operation }: LogicalRequest,
    { role_name: name = '' }: PathParameters,
  ): Promise<LogicalResponse> {
    let warnings: readonly string[] = []
    await roles.change(name, (current) => {
      // The ACL check authorized this request as either a create or an update, depending on whether the role existed.
      // Fail if a concurrent request has created or deleted the role since then.
      if (operation === 'create' && current !== undefined) {
        throw invalidRequest('another request just created this role: try again')
      }
      if (operation === 'update' && current === undefined) {
        throw invalidRequest('another request just deleted this role: try again')
      }
      const changed = changeTokenRole(data, current ?? newTokenRole(name), leaseTtl())
      warnings = changed.warnings
      return changed.role
    })
    return { kind: 'none', warnings }
  }

  return [
    {
      pattern: /roles\/?/,
      about: 'Lists all role names.',
      fields: {},
      operations: { list: () => ({ kind: 'list', keys: roles.names() }) },
    },
    {
      pattern: new RegExp(`roles/(?<role_name>${NAME})`),
      about: 'Manages a token role: the settings for tokens created with it.',
      fields: { role_name: ROLE_NAME, ...TOKEN_ROLE_FIELDS },
      operations: {
        read: (_, { role_name: name = '' }) => {
          const role = roles.get(name)
          return role === undefined ? { kind: 'none' } : { kind: 'data', data: showTokenRole(role) }
        },
        update: write,
        delete: async (_, { role_name: name = '' }) => {
          await roles.remove(name)
          return { kind: 'none' }
        },
      },
    },
  ]
}
