/**
 * Identifies who is logged in. Plenum knows only where the token came from, so it asks Vault who owns the token. That
 * request fails if the token has expired or was revoked.
 */
import { visible } from '../../base/sensitive/index.ts'
import { ADMINISTRATORS, type Grant, grantPolicy, grantsOf, type Hub, namePrefix } from '../../hub/index.ts'
import { lookupSelf, type TokenInfo, type VaultClient } from '../../vault/index.ts'
import { type LoginSource, loginSource } from './connect.ts'
import type { Endpoint } from './endpoint.ts'
import type { OpenHub } from './open-hub.ts'
import { MACHINE_LOGIN } from './service/names.ts'

export interface Identity {
  readonly kind: 'person' | 'role' | 'token'
  /** A username, a role without the hub's prefix, or a token's display name. */
  readonly name: string
  /** The auth method that was used to log in. */
  readonly method: 'password' | 'oidc' | 'approle' | 'jwt' | 'token'
  readonly source: LoginSource
  /** The roles granted through `plenum people`. */
  readonly grants: readonly Grant[]
  /** Hub-wide access that was granted by some means other than `plenum people`. */
  readonly privilege: 'root' | 'administrator' | 'operator' | undefined
  readonly policies: readonly string[]
  /** Unix ms. Undefined if the token does not expire. */
  readonly expiresAt: number | undefined
  readonly renewable: boolean
}

/**
 * Looks up who the client is logged in as. `client` must come from `connect(hub, { as: 'operator', endpoint })`.
 * @throws {CommandError | VaultError}
 */
export async function identify(
  hub: OpenHub,
  endpoint: Endpoint,
  client: VaultClient,
  signal?: AbortSignal,
): Promise<Identity> {
  return identityOf(hub.hub, await lookupSelf(client, signal), loginSource(hub, endpoint))
}

export function identityOf(hub: Hub, token: TokenInfo, source: LoginSource): Identity {
  const { policies, expiresAt, renewable } = token
  const privileges = [
    ['root', 'root'],
    ['administrator', ADMINISTRATORS.policy],
    ['administrator', MACHINE_LOGIN],
    ['operator', `${namePrefix(hub)}operator`],
  ] as const
  return {
    ...holderOf(hub, token),
    source,
    grants: grantsOf(hub).filter((grant) => policies.includes(grantPolicy(hub, grant))),
    privilege: privileges.find(([, policy]) => policies.includes(policy))?.[0],
    policies,
    expiresAt,
    renewable,
  }
}

export function holderOf(
  hub: Hub,
  { path, displayName, metadata }: TokenInfo,
): Pick<Identity, 'kind' | 'name' | 'method'> {
  const { username, role_name: appRole, role } = metadata
  const oidcMount = /^auth\/(.+)\/oidc\/callback$/.exec(path)?.[1]
  // Vault's display name for an OIDC user starts with the mount name. Strip that prefix.
  if (oidcMount !== undefined) return { kind: 'person', name: displayName.slice(oidcMount.length + 1), method: 'oidc' }
  // Trust only metadata that an auth method set. Whoever creates a token through `auth/token/` can give it any
  // metadata.
  if (!path.startsWith('auth/token/')) {
    if (username !== undefined) return { kind: 'person', name: username.toLowerCase(), method: 'password' }
    const name = (appRole ?? role)?.replace(namePrefix(hub), '')
    if (name !== undefined) return { kind: 'role', name, method: appRole === undefined ? 'jwt' : 'approle' }
  }
  return { kind: 'token', name: displayName, method: 'token' }
}

export const SOURCES: Readonly<Record<LoginSource, string>> = {
  VAULT_TOKEN: 'VAULT_TOKEN',
  session: 'plenum login',
  embedded: "Plenum's credentials on this machine",
  auth: '`auth` in plenum.yaml',
  'token-helper': 'the token helper',
  'token-file': '~/.vault-token',
}

/** Describes who is logged in, for example `ada`, `the operator role` or `the token "root"`. */
export function describeHolder({ kind, name }: Identity): string {
  return visible({ person: name, role: `the ${name} role`, token: `the token ${JSON.stringify(name)}` }[kind])
}

/** Describes who is logged in and where their token came from, for example `ada (from plenum login)`. */
export function describeIdentity(identity: Identity): string {
  return `${describeHolder(identity)} (from ${SOURCES[identity.source]})`
}
