/**
 * The `approle` auth method: machines log in with a role ID and a secret ID.
 *
 * This backend does not issue tokens. It approves a login, and the request pipeline creates the token (security
 * statement S19). Secret IDs are stored only as HMACs. Token renewal uses the role's current settings.
 */
import { type Backend, internalError, router } from '../../logical/index.ts'
import type { Storage } from '../../storage/index.ts'
import type { LeaseTtl, TokenStore } from '../../token/index.ts'
import { createLogin, roleIdOf } from './login.ts'
import { roleExists, roleRoutes } from './role-routes.ts'
import { RoleStore } from './role-store.ts'
import { secretIdRoutes } from './secret-id-routes.ts'
import { SecretIdStore } from './secret-id-store.ts'
import { tidyHandler } from '../tidy.ts'

export interface AppRoleOptions {
  /** A storage view used only by this mount. */
  readonly storage: Storage
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  readonly random: (bytes: number) => Buffer
  /** Returns the mount's effective lease TTLs, in seconds. */
  readonly leaseTtl: () => LeaseTtl
  /** Used to register the callback that runs when a token from this mount is renewed. */
  readonly tokens: Pick<TokenStore, 'onRenewal'>
  /** The mount path, for example `auth/approle/`. */
  readonly mountPoint: string
}

export function createAppRole({ storage, now, random, leaseTtl, tokens, mountPoint }: AppRoleOptions): Backend {
  const roles = new RoleStore(storage, random)
  const secretIds = new SecretIdStore({ storage, now, salt: () => roles.salt() })
  const tidy = tidyHandler(() => secretIds.tidy(new Set(roles.all().map(({ folder }) => folder))))

  tokens.onRenewal(mountPoint, ({ meta }) => {
    const name = meta?.['role_name'] ?? ''
    const role = roles.get(name)
    if (role === undefined) throw internalError(`role ${JSON.stringify(name)} does not exist during renewal`)
    const { ttl, maxTtl, period } = role.token
    return { ttl, maxTtl, period, mount: leaseTtl() }
  })

  return {
    type: 'approle',
    isUnauthenticated: (path) => path === 'login',
    needsSudo: () => false,
    exists: (path) => roleExists(roles, path),
    // Count a failed login toward a lockout only if the role exists. Tracking made-up role IDs would take unlimited
    // memory and protect nothing.
    aliasOf: (path, data) => (path === 'login' ? roles.byRoleId(roleIdOf(data))?.roleId : undefined),
    handle: router([
      {
        pattern: /login/,
        operations: { update: createLogin(roles, secretIds) },
      },
      {
        pattern: /tidy\/secret-id/,
        operations: { update: tidy },
      },
      ...roleRoutes({ roles, secretIds, random, leaseTtl }),
      ...secretIdRoutes({ roles, secretIds, now, random, leaseTtl }),
    ]),
  }
}
