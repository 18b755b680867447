/**
 * Manages user lockout. After repeated failed logins, Vault temporarily rejects a user even with valid credentials. For
 * AppRole, failures are counted per role ID.
 */
import { requestVault } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import { encodeFolder, encodeName } from './path.ts'
import type { VaultRequester } from './requester.ts'

/**
 * Returns the locked-out users of the auth method with this accessor. Vault and OpenBao keep listing a user after the
 * lockout expires.
 */
export async function listLockedOut(client: VaultRequester, accessor: string, signal?: AbortSignal): Promise<string[]> {
  const { status, body } = await requestVault(client, 'GET', 'sys/locked-users', { signal })
  // Vault before 1.13 has no lockout.
  if (status === 404) return []
  return (body.at('data').at('by_namespace').optional()?.items() ?? [])
    .flatMap((namespace) => namespace.at('mount_accessors').optional()?.items() ?? [])
    .filter((mount) => mount.at('mount_accessor').string() === accessor)
    .flatMap((mount) => mount.at('alias_identifiers').optional()?.strings() ?? [])
}

/** Ends a user's lockout and resets their count of failed logins. Succeeds for any name, locked out or not. */
export async function unlockUser(
  client: VaultRequester,
  accessor: string,
  name: string,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', `sys/locked-users/${encodeName(accessor)}/unlock/${encodeName(name)}`, { signal })
}

/**
 * Disables lockout for an auth method, which also unlocks the users who are currently locked out. This needs a separate
 * request, because Vault ignores the lockout setting in the request that enables an auth method.
 */
export async function disableLockout(client: VaultClient, mount: string, signal?: AbortSignal): Promise<void> {
  const body = { user_lockout_config: { lockout_disable: true } }
  await requestVault(client, 'POST', `sys/auth/${encodeFolder(mount)}/tune`, { body, signal })
}

/** Returns the `vault` command that is equivalent to `disableLockout`, for an administrator to run. */
export function disableLockoutCommand(mount: string): string {
  return `vault auth tune -user-lockout-disable=true ${mount}`
}
