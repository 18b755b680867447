/** Reads and writes the configuration of an auth method such as Kubernetes or JWT. */
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { requestVault } from './typed-request.ts'
import { encodeFolder } from './path.ts'
import type { VaultRequester } from './requester.ts'

/** Checks whether the auth method at `auth/<mount>` is configured, without validating the configuration. */
export async function isAuthConfigured(client: VaultRequester, mount: string, signal?: AbortSignal): Promise<boolean> {
  const { status } = await requestVault(client, 'GET', `auth/${encodeFolder(mount)}/config`, { signal })
  return status !== 404
}

/**
 * Returns the configuration of the auth method at `auth/<mount>`, or undefined if it has none. Vault omits secret
 * fields.
 */
export async function readAuthConfig(
  client: VaultRequester,
  mount: string,
  signal?: AbortSignal,
): Promise<Readonly<Record<string, Json>> | undefined> {
  const reply = await requestVault(client, 'GET', `auth/${encodeFolder(mount)}/config`, { signal })
  return reply.status === 404 ? undefined : reply.body.at('data').record()
}

/** Replaces the whole configuration. */
export async function writeAuthConfig(
  client: VaultRequester,
  mount: string,
  body: Sensitive<Json>,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', `auth/${encodeFolder(mount)}/config`, { body, signal })
}

/** Returns the role that an OIDC auth method uses when a login does not specify one. */
export async function readDefaultRole(
  client: VaultRequester,
  mount: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const { status, body } = await requestVault(client, 'GET', `auth/${encodeFolder(mount)}/config`, { signal })
  const name = status === 404 ? undefined : body.at('data').at('default_role').optional()?.string()
  return name === '' ? undefined : name
}
