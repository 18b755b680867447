/** Manages the users of a userpass auth method at `auth/<mount>`, and their login tokens. */
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { requestVault, requestKeys } from './typed-request.ts'
import { VaultError } from './errors.ts'
import { encodeFolder, encodeName } from './path.ts'
import type { VaultRequester } from './requester.ts'

export interface UserPlace {
  readonly mount: string
  /** The user name in lower case, as Vault stores it. */
  readonly name: string
}

export async function listUsers(client: VaultRequester, mount: string, signal?: AbortSignal): Promise<string[]> {
  return requestKeys(client, `auth/${encodeFolder(mount)}/users`, signal)
}

/** Returns a user's policies, or undefined if the user or the mount does not exist. */
export async function readUserPolicies(
  client: VaultRequester,
  user: UserPlace,
  signal?: AbortSignal,
): Promise<string[] | undefined> {
  try {
    const { status, body } = await requestVault(client, 'GET', pathOf(user), { signal })
    return status === 404 ? undefined : (body.at('data').at('token_policies').optional()?.strings() ?? [])
  } catch (error) {
    if (error instanceof VaultError && error.errors.join().includes('no handler for route')) return undefined
    throw error
  }
}

export async function hasBatchTokens(client: VaultRequester, user: UserPlace, signal?: AbortSignal): Promise<boolean> {
  const { status, body } = await requestVault(client, 'GET', pathOf(user), { signal })
  return status !== 404 && body.at('data').at('token_type').optional()?.string() === 'batch'
}

/** Creates or updates a user. Omitted settings are left unchanged. A new user requires a `password`. */
export async function writeUser(
  client: VaultRequester,
  user: UserPlace,
  settings: Sensitive<Json>,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', pathOf(user), { body: settings, signal })
}

/** Changes a user's password. Requires only the permission to change that password. */
export async function setOwnPassword(
  client: VaultRequester,
  user: UserPlace,
  password: Sensitive<string>,
): Promise<void> {
  await requestVault(client, 'POST', `${pathOf(user)}/password`, { body: password.map((text) => ({ password: text })) })
}

/** Deletes a user. The user's existing tokens remain valid. */
export async function deleteUser(client: VaultRequester, user: UserPlace, signal?: AbortSignal): Promise<void> {
  await requestVault(client, 'DELETE', pathOf(user), { signal })
}

/**
 * Revokes all of a user's login tokens. Requires `sudo`.
 *
 * User names are case-insensitive, but Vault stores each lease under the name as typed at login, such as `Ada` or
 * `ada`. This function therefore lists the leases first, to find every spelling.
 */
export async function revokeLogins(
  client: VaultRequester,
  { mount, name }: UserPlace,
  signal?: AbortSignal,
): Promise<void> {
  const logins = `auth/${encodeFolder(mount)}/login`
  for (const folder of await requestKeys(client, `sys/leases/lookup/${logins}`, signal)) {
    if (folder.toLowerCase() !== `${name}/`) continue
    await requestVault(client, 'PUT', `sys/leases/revoke-prefix/${logins}/${encodeFolder(folder)}`, {
      body: { sync: true },
      signal,
    })
  }
}

/** Returns the users who have an unexpired token. Requires `sudo`. */
export async function listSignedIn(client: VaultRequester, mount: string): Promise<string[]> {
  const folders = await requestKeys(client, `sys/leases/lookup/auth/${encodeFolder(mount)}/login`)
  return folders.map((folder) => folder.slice(0, -1).toLowerCase())
}

function pathOf({ mount, name }: UserPlace): string {
  return `auth/${encodeFolder(mount)}/users/${encodeName(name)}`
}
