/**
 * Lists the secret IDs of all of a hub's roles, including those issued on other machines, and revokes the tokens
 * created with them.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { accessOf, AUTH_MOUNT, shortRoleName } from '../../hub/index.ts'
import {
  listSecretIds,
  lookupSelf,
  readRole,
  revokeAccessor,
  type SecretIdInfo,
  type VaultClient,
} from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { SERIAL } from './credentials.ts'
import { type Issuer, issuerIn } from './issuer.ts'
import { timerRoles } from './timer-roles.ts'
import { readTokens } from './tokens.ts'

export interface HubSecretId extends SecretIdInfo, Issuer {
  /** The role's short name. */
  readonly role: string
  /** The role's name in Vault. */
  readonly name: string
  /** Set if the role issues batch tokens, which cannot be revoked. The value is their maximum TTL. */
  readonly batchSeconds: number | undefined
}

interface Connected {
  readonly client: VaultClient
  readonly signal: AbortSignal
}

/** Returns the hub's AppRole roles, including the roles of scheduled jobs. */
export function rolesWithSecretIds(
  hub: Pick<OpenHub, 'hub' | 'target'>,
): { readonly name: string; readonly short: string }[] {
  return [
    ...accessOf(hub.hub, hub.target).roles.flatMap((one) =>
      one.login === undefined ? { name: one.name, short: shortRoleName(one) } : [],
    ),
    ...timerRoles(hub),
  ]
}

/**
 * Lists the secret IDs of all roles. If this token may not list a role's secret IDs, the role's short name is returned
 * in `hidden`.
 */
export async function listHubSecretIds(
  at: Pick<OpenHub, 'hub' | 'target'> & Connected,
  roles: ReturnType<typeof rolesWithSecretIds> = rolesWithSecretIds(at),
): Promise<{ secretIds: HubSecretId[]; hidden: string[] }> {
  const { client, signal } = at
  const found = await mapBounded(roles, client.pace, ({ name, short: role }) =>
    unlessDenied(async (): Promise<HubSecretId[]> => {
      const settings = await readRole(client, AUTH_MOUNT, name, signal)
      if (settings === undefined) return []
      const batchSeconds = settings['token_type'] === 'batch' ? Number(settings['token_max_ttl']) : undefined
      const all = await listSecretIds(client, AUTH_MOUNT, name, signal)
      return all.map((info) => ({ ...info, ...issuerIn(info.metadata), role, name, batchSeconds }))
    }),
  )
  return {
    secretIds: found.flatMap((one) => (one === 'hidden' ? [] : one)),
    hidden: roles.flatMap(({ short }, index) => (found[index] === 'hidden' ? short : [])),
  }
}

/**
 * Revokes the service tokens created with these secret IDs, except the caller's own token.
 *
 * A token belongs to a secret ID if both have the same role name and the same `serial` metadata. If a secret ID has no
 * `serial`, all of the role's tokens without a `serial` are revoked.
 */
export async function revokeTokensOf(
  at: Connected & OperationOptions,
  secretIds: readonly Pick<HubSecretId, 'name' | 'metadata'>[],
): Promise<void> {
  const { client, signal } = at
  const own = await lookupSelf(client, signal)
  const tokens = (await readTokens(at)).filter(
    ({ accessor, path, metadata }) =>
      accessor !== own.accessor &&
      path === `auth/${AUTH_MOUNT}/login` &&
      secretIds.some((one) => metadata['role_name'] === one.name && metadata[SERIAL] === one.metadata[SERIAL]),
  )
  await mapBounded(tokens, client.pace, ({ accessor }) => revokeAccessor(client, accessor, signal))
}

/** Vault keeps reporting an expired secret ID until its next clean-up. */
export function isLive(info: SecretIdInfo | undefined, now: number): boolean {
  return info !== undefined && (info.expiresAt ?? Infinity) > now
}
