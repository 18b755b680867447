/**
 * Manages external groups in Vault's identity store. At login, an auth method reports the names of the user's groups.
 * An alias maps such a name to a Vault group.
 *
 * Vault looks up a group's policies on every request, so changing them also affects existing tokens.
 */
import { requestVault } from './typed-request.ts'
import type { JsonRecord } from './decode.ts'
import { encodeName } from './path.ts'
import type { VaultRequester } from './requester.ts'

export interface IdentityGroup {
  readonly id: string
  readonly name: string
  readonly policies: readonly string[]
  readonly metadata: Readonly<Record<string, string>>
  readonly hasAlias: boolean
  readonly hasParents: boolean
}

/**
 * Identifies a group at an identity provider. Contains the provider's name for the group and the accessor of the auth
 * method.
 */
export interface GroupAlias {
  readonly name: string
  readonly accessor: string
}

/** Finds a group by its name in Vault, or by its alias. */
export async function findGroup(
  client: VaultRequester,
  by: string | GroupAlias,
  signal?: AbortSignal,
): Promise<IdentityGroup | undefined> {
  const body: JsonRecord =
    typeof by === 'string' ? { name: by } : { alias_name: by.name, alias_mount_accessor: by.accessor }
  const reply = await requestVault(client, 'POST', 'identity/lookup/group', { body, signal })
  if (reply.status !== 200) return undefined
  const group = reply.body.at('data')
  return {
    id: group.at('id').string(),
    name: group.at('name').string(),
    policies: group.at('policies').optional()?.strings() ?? [],
    metadata: group.at('metadata').stringMap(),
    hasAlias: group.at('alias').optional()?.at('id').optional() !== undefined,
    hasParents: (group.at('parent_group_ids').optional()?.items().length ?? 0) > 0,
  }
}

/**
 * Creates an external group and returns its ID. The caller must pick an unused name, because Vault would silently
 * update an existing group with that name.
 */
export async function createGroup(
  client: VaultRequester,
  group: Pick<IdentityGroup, 'name' | 'metadata'>,
  signal?: AbortSignal,
): Promise<string> {
  const { body } = await requestVault(client, 'POST', 'identity/group', {
    body: { ...group, type: 'external' },
    retry: false,
    signal,
  })
  return body.at('data').at('id').string()
}

export async function createGroupAlias(
  client: VaultRequester,
  id: string,
  { name, accessor }: GroupAlias,
  signal?: AbortSignal,
): Promise<void> {
  const body = { name, mount_accessor: accessor, canonical_id: id }
  await requestVault(client, 'POST', 'identity/group-alias', { body, retry: 'checked', signal })
}

/** Replaces all policies of the group. */
export async function writeGroupPolicies(
  client: VaultRequester,
  id: string,
  policies: readonly string[],
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', `identity/group/id/${encodeName(id)}`, {
    body: { type: 'external', policies },
    signal,
  })
}

/** Deletes a group and its alias. */
export async function deleteGroup(client: VaultRequester, id: string, signal?: AbortSignal): Promise<void> {
  await requestVault(client, 'DELETE', `identity/group/id/${encodeName(id)}`, { signal })
}
