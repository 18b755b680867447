/**
 * External groups of Vault's identity store. An alias ties such a group to a name that an auth method reports at login.
 * Vault looks the group's policies up at each request, so a change counts for existing tokens too.
 */
import { ask } from './ask.ts'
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

/** A group's name at the provider, and the accessor of the auth method. */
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
  const reply = await ask(client, 'POST', 'identity/lookup/group', { body, signal })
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

/** Returns the id. The name has to be free: Vault would change a group that has it. */
export async function createGroup(
  client: VaultRequester,
  group: Pick<IdentityGroup, 'name' | 'metadata'>,
  signal?: AbortSignal,
): Promise<string> {
  const { body } = await ask(client, 'POST', 'identity/group', {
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
  await ask(client, 'POST', 'identity/group-alias', { body, retry: 'checked', signal })
}

/** Replaces all policies of the group. */
export async function writeGroupPolicies(
  client: VaultRequester,
  id: string,
  policies: readonly string[],
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'POST', `identity/group/id/${encodeName(id)}`, { body: { type: 'external', policies }, signal })
}

/** Deletes its alias too. */
export async function deleteGroup(client: VaultRequester, id: string, signal?: AbortSignal): Promise<void> {
  await ask(client, 'DELETE', `identity/group/id/${encodeName(id)}`, { signal })
}
