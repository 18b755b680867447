/** The users of a userpass method at `auth/<mount>`, and the tokens of their logins. */
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { ask, askForKeys } from './ask.ts'
import { VaultError } from './errors.ts'
import { encodeFolder, encodeName } from './path.ts'
import type { VaultRequester } from './requester.ts'

export interface UserPlace {
  readonly mount: string
  /** In lower case, as Vault keeps it. */
  readonly name: string
}

export async function listUsers(client: VaultRequester, mount: string, signal?: AbortSignal): Promise<string[]> {
  return askForKeys(client, `auth/${encodeFolder(mount)}/users`, signal)
}

/** Undefined when there is no such user, or no such mount. */
export async function readUserPolicies(
  client: VaultRequester,
  user: UserPlace,
  signal?: AbortSignal,
): Promise<string[] | undefined> {
  try {
    const { status, body } = await ask(client, 'GET', pathOf(user), { signal })
    return status === 404 ? undefined : (body.at('data').at('token_policies').optional()?.strings() ?? [])
  } catch (error) {
    if (error instanceof VaultError && error.errors.join().includes('no handler for route')) return undefined
    throw error
  }
}

/** Settings that are not given stay as they are. A new user needs a `password`. */
export async function writeUser(
  client: VaultRequester,
  user: UserPlace,
  settings: Sensitive<Json>,
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'POST', pathOf(user), { body: settings, signal })
}

/** Needs only the permission to change this one password. */
export async function setOwnPassword(
  client: VaultRequester,
  user: UserPlace,
  password: Sensitive<string>,
): Promise<void> {
  await ask(client, 'POST', `${pathOf(user)}/password`, { body: password.map((text) => ({ password: text })) })
}

/** The user's tokens stay valid. */
export async function deleteUser(client: VaultRequester, user: UserPlace, signal?: AbortSignal): Promise<void> {
  await ask(client, 'DELETE', pathOf(user), { signal })
}

/**
 * Revokes the tokens of all of a user's logins; needs `sudo`. Vault takes the name in any case, and files each token under
 * the spelling that was typed. So the spellings are listed first.
 */
export async function revokeLogins(
  client: VaultRequester,
  { mount, name }: UserPlace,
  signal?: AbortSignal,
): Promise<void> {
  const logins = `auth/${encodeFolder(mount)}/login`
  for (const folder of await askForKeys(client, `sys/leases/lookup/${logins}`, signal)) {
    if (folder.toLowerCase() !== `${name}/`) continue
    await ask(client, 'PUT', `sys/leases/revoke-prefix/${logins}/${encodeFolder(folder)}`, {
      body: { sync: true },
      signal,
    })
  }
}

/** The users who have a token that has not expired; needs `sudo`. */
export async function listSignedIn(client: VaultRequester, mount: string): Promise<string[]> {
  const folders = await askForKeys(client, `sys/leases/lookup/auth/${encodeFolder(mount)}/login`)
  return folders.map((folder) => folder.slice(0, -1).toLowerCase())
}

function pathOf({ mount, name }: UserPlace): string {
  return `auth/${encodeFolder(mount)}/users/${encodeName(name)}`
}
