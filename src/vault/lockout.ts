/** User lockout: after failed logins Vault refuses a name for a while, with the right credentials too. AppRole counts by role ID. */
import { ask } from './ask.ts'
import type { VaultClient } from './client.ts'
import { encodeFolder } from './path.ts'

/** The locked names of the auth method with this accessor. Vault and OpenBao keep listing a name after its lockout expires. */
export async function listLockedOut(client: VaultClient, accessor: string, signal?: AbortSignal): Promise<string[]> {
  const { status, body } = await ask(client, 'GET', 'sys/locked-users', { signal })
  // Vault before 1.13 has no lockout.
  if (status === 404) return []
  return (body.at('data').at('by_namespace').optional()?.items() ?? [])
    .flatMap((namespace) => namespace.at('mount_accessors').optional()?.items() ?? [])
    .filter((mount) => mount.at('mount_accessor').string() === accessor)
    .flatMap((mount) => mount.at('alias_identifiers').optional()?.strings() ?? [])
}

/** Also lets in whoever is locked out now. Vault ignores this setting in the request that enables a method. */
export async function disableLockout(client: VaultClient, mount: string, signal?: AbortSignal): Promise<void> {
  const body = { user_lockout_config: { lockout_disable: true } }
  await ask(client, 'POST', `sys/auth/${encodeFolder(mount)}/tune`, { body, signal })
}

/** What an administrator runs in place of `disableLockout`. */
export function disableLockoutCommand(mount: string): string {
  return `vault auth tune -user-lockout-disable=true ${mount}`
}
