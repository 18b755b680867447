/**
 * The `userpass` auth method: users log in with a username and a password.
 *
 * This backend only approves a login. The request pipeline creates the token (security statement S19) and counts failed
 * logins (`auth/lockout.ts`). Passwords are stored only as scrypt hashes. Usernames are always lowercased (security
 * statement S2).
 */
import { type Backend, internalError, invalidRequest, NAME, router } from '../../logical/index.ts'
import type { Storage } from '../../storage/index.ts'
import { type LeaseTtl, sanitizePolicies, type TokenStore } from '../../token/index.ts'
import { createLogin } from './login.ts'
import { PASSWORD_COST, type PasswordCost } from './password.ts'
import { userExists, userRoutes } from './user-routes.ts'
import { UserStore } from './user-store.ts'

export interface UserpassOptions {
  /** A storage view used only by this mount. */
  readonly storage: Storage
  readonly random: (bytes: number) => Buffer
  /** Returns the mount's effective lease TTLs, in seconds. */
  readonly leaseTtl: () => LeaseTtl
  /** Used to register the callback that runs when a token from this mount is renewed. */
  readonly tokens: Pick<TokenStore, 'onRenewal'>
  /** The mount path, for example `auth/userpass/`. */
  readonly mountPoint: string
  /** The scrypt cost for new hashes. Default: `PASSWORD_COST`. */
  readonly cost?: PasswordCost
}

const LOGIN_PATH = new RegExp(`^login/(${NAME})$`)

export function createUserpass(options: UserpassOptions): Backend {
  const { storage, random, leaseTtl, tokens, mountPoint, cost = PASSWORD_COST } = options
  const users = new UserStore(storage)

  tokens.onRenewal(mountPoint, ({ meta, policies }) => {
    const user = users.get(meta?.['username'] ?? '')
    if (user === undefined) throw invalidRequest('lease is not renewable')
    if (!samePolicies(user.token.policies, policies)) throw internalError('policies have changed, not renewing')
    const { ttl, maxTtl, period } = user.token
    return { ttl, maxTtl, period, mount: leaseTtl() }
  })

  return {
    type: 'userpass',
    isUnauthenticated: (path) => path.startsWith('login/'),
    needsSudo: () => false,
    exists: (path) => userExists(users, path),
    aliasOf: (path) => LOGIN_PATH.exec(path)?.[1]?.toLowerCase(),
    handle: router([
      {
        pattern: new RegExp(`login/(?<username>${NAME})`),
        operations: { update: createLogin(users, cost) },
      },
      ...userRoutes({ users, random, cost }),
    ]),
  }
}

/** Compares two policy lists. Ignores `default`, which is added or removed by separate rules. */
function samePolicies(a: readonly string[], b: readonly string[]): boolean {
  const text = (policies: readonly string[]): string =>
    sanitizePolicies(policies.filter((policy) => policy !== 'default')).join()
  return text(a) === text(b)
}
