/** The configuration of an auth method such as Kubernetes or JWT. */
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { ask } from './ask.ts'
import { encodeFolder } from './path.ts'
import type { VaultRequester } from './requester.ts'

/** Whether the method at `auth/<mount>` has a configuration. What it says is not looked at. */
export async function isAuthConfigured(client: VaultRequester, mount: string, signal?: AbortSignal): Promise<boolean> {
  const { status } = await ask(client, 'GET', `auth/${encodeFolder(mount)}/config`, { signal })
  return status !== 404
}

/** Undefined if the method at `auth/<mount>` has no configuration. Vault leaves its secrets out. */
export async function readAuthConfig(
  client: VaultRequester,
  mount: string,
  signal?: AbortSignal,
): Promise<Readonly<Record<string, Json>> | undefined> {
  const reply = await ask(client, 'GET', `auth/${encodeFolder(mount)}/config`, { signal })
  return reply.status === 404 ? undefined : reply.body.at('data').record()
}

/** Replaces the whole configuration. */
export async function writeAuthConfig(
  client: VaultRequester,
  mount: string,
  body: Sensitive<Json>,
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'POST', `auth/${encodeFolder(mount)}/config`, { body, signal })
}

/** The role that an OIDC method uses for a login that names none. */
export async function readDefaultRole(
  client: VaultRequester,
  mount: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const { status, body } = await ask(client, 'GET', `auth/${encodeFolder(mount)}/config`, { signal })
  const name = status === 404 ? undefined : body.at('data').at('default_role').optional()?.string()
  return name === '' ? undefined : name
}
