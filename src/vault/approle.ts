/**
 * Manages AppRole roles, role IDs and secret IDs. `mount` is the path under `auth/`, usually `approle`. Vault
 * lower-cases role names. The role functions also work for the Kubernetes and JWT auth methods. For logging in, see
 * `login.ts` and `appRoleToken`.
 */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { mapBounded } from '../base/concurrency/index.ts'
import { requestVault, requestKeys, type Reply } from './typed-request.ts'
import type { JsonRecord } from './decode.ts'
import { encodeFolder, encodeName } from './path.ts'
import type { VaultRequester } from './requester.ts'

export interface NewSecretId {
  readonly secretId: Sensitive<string>
  readonly accessor: string
  /** The lifetime in seconds. 0 means that the secret ID never expires. */
  readonly ttlSeconds: number
}

export interface SecretIdInfo {
  readonly accessor: string
  /** The creation time in Unix ms. */
  readonly createdAt: number
  /** The expiry time in Unix ms, or undefined if the secret ID never expires. */
  readonly expiresAt: number | undefined
  /** The number of logins remaining. 0 means unlimited. */
  readonly usesLeft: number
  readonly metadata: Readonly<Record<string, string>>
}

export async function listRoles(client: VaultRequester, mount: string, signal?: AbortSignal): Promise<string[]> {
  return requestKeys(client, `auth/${encodeFolder(mount)}/role`, signal)
}

/** Returns the role's settings under their Vault API names (`token_policies`, `secret_id_ttl`, ...). */
export async function readRole(
  client: VaultRequester,
  mount: string,
  name: string,
  signal?: AbortSignal,
): Promise<JsonRecord | undefined> {
  const reply = await requestVault(client, 'GET', rolePath(mount, name), { signal })
  return reply.status === 404 ? undefined : reply.body.at('data').record()
}

/** Creates the role, or updates the specified settings of an existing role. */
export async function writeRole(
  client: VaultRequester,
  mount: string,
  name: string,
  settings: JsonRecord,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', rolePath(mount, name), { body: settings, signal })
}

/** Deletes the role and its secret IDs. Does nothing if the role does not exist. */
export async function deleteRole(
  client: VaultRequester,
  mount: string,
  name: string,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'DELETE', rolePath(mount, name), { signal })
}

export async function readRoleId(
  client: VaultRequester,
  mount: string,
  name: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const reply = await requestVault(client, 'GET', `${rolePath(mount, name)}/role-id`, { signal })
  return reply.status === 404 ? undefined : reply.body.at('data').at('role_id').string()
}

/** Sets the role ID. Logins with the previous role ID fail afterwards. */
export async function writeRoleId(
  client: VaultRequester,
  mount: string,
  name: string,
  roleId: string,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', `${rolePath(mount, name)}/role-id`, { body: { role_id: roleId }, signal })
}

/**
 * Generates a secret ID. Throws 'vault-not-found' if the role does not exist.
 *
 * After a lost response, a retry could create a second secret ID and leave the first one unused. The request is
 * therefore not retried, except after a "no active node" error.
 */
export async function generateSecretId(
  client: VaultRequester,
  mount: string,
  name: string,
  options: {
    readonly metadata?: Readonly<Record<string, string>> | undefined
    /** A shorter TTL for this secret ID, such as `60s`. By default, the role's TTL applies. */
    readonly ttl?: string | undefined
    /** Restricts logins with this secret ID to these addresses. */
    readonly cidr?: string | undefined
    readonly signal?: AbortSignal | undefined
  } = {},
): Promise<NewSecretId> {
  const { metadata, ttl, cidr, signal } = options
  const body = {
    ...(metadata === undefined ? {} : { metadata: JSON.stringify(metadata) }),
    ...(ttl === undefined ? {} : { ttl }),
    ...(cidr === undefined ? {} : { cidr_list: cidr }),
  }
  const reply = await requestVault(client, 'POST', `${rolePath(mount, name)}/secret-id`, {
    body,
    signal,
    retry: 'checked',
  })
  const data = reply.body.at('data')
  return {
    secretId: sensitive(data.at('secret_id').string()),
    accessor: data.at('secret_id_accessor').string(),
    ttlSeconds: data.at('secret_id_ttl').optional()?.count() ?? 0,
  }
}

/**
 * Returns information about a secret ID, or undefined if the role has no such secret ID. Throws if the role does not
 * exist.
 */
export async function lookupSecretId(
  client: VaultRequester,
  mount: string,
  name: string,
  secretId: Sensitive<string>,
  signal?: AbortSignal,
): Promise<SecretIdInfo | undefined> {
  const body = secretId.map((clear): Json => ({ secret_id: clear }))
  return infoOf(await requestVault(client, 'POST', `${rolePath(mount, name)}/secret-id/lookup`, { body, signal }))
}

/** Returns information about every secret ID of a role. */
export async function listSecretIds(
  client: VaultRequester,
  mount: string,
  name: string,
  signal?: AbortSignal,
): Promise<SecretIdInfo[]> {
  const accessors = await listAccessorsOfRole(client, mount, name, signal)
  const found = await mapBounded(accessors, client.pace, (accessor) =>
    lookupSecretIdAccessor(client, mount, name, accessor, signal),
  )
  return found.filter((info) => info !== undefined)
}

export async function lookupSecretIdAccessor(
  client: VaultRequester,
  mount: string,
  name: string,
  accessor: string,
  signal?: AbortSignal,
): Promise<SecretIdInfo | undefined> {
  const body = { secret_id_accessor: accessor }
  return infoOf(
    await requestVault(client, 'POST', `${rolePath(mount, name)}/secret-id-accessor/lookup`, { body, signal }),
  )
}

/** Adds a secret ID that the caller chose. Vault rejects one that it already has. */
export async function registerSecretId(
  client: VaultRequester,
  mount: string,
  name: string,
  options: {
    readonly secretId: Sensitive<string>
    readonly metadata: Readonly<Record<string, string>>
    readonly signal: AbortSignal
  },
): Promise<void> {
  const { secretId, metadata, signal } = options
  const body = secretId.map((clear): Json => ({ secret_id: clear, metadata: JSON.stringify(metadata) }))
  await requestVault(client, 'POST', `${rolePath(mount, name)}/custom-secret-id`, { body, signal, retry: 'checked' })
}

export async function destroySecretIdByValue(
  client: VaultRequester,
  mount: string,
  name: string,
  secretId: Sensitive<string>,
  signal: AbortSignal,
): Promise<void> {
  const body = secretId.map((clear): Json => ({ secret_id: clear }))
  await requestVault(client, 'POST', `${rolePath(mount, name)}/secret-id/destroy`, { body, signal })
}

export function listAccessorsOfRole(
  client: VaultRequester,
  mount: string,
  name: string,
  signal?: AbortSignal,
): Promise<string[]> {
  return requestKeys(client, `${rolePath(mount, name)}/secret-id`, signal)
}

export async function destroySecretId(
  client: VaultRequester,
  mount: string,
  name: string,
  accessor: string,
  signal?: AbortSignal,
): Promise<void> {
  const body = { secret_id_accessor: accessor }
  await requestVault(client, 'POST', `${rolePath(mount, name)}/secret-id-accessor/destroy`, { body, signal })
}

function infoOf(reply: Reply): SecretIdInfo | undefined {
  if (reply.status === 204 || reply.status === 404) return undefined
  const data = reply.body.at('data')
  const expiresAt = data.at('expiration_time').time()
  return {
    accessor: data.at('secret_id_accessor').string(),
    createdAt: data.at('creation_time').time(),
    // Go's zero time (year 1) means that the secret ID never expires.
    expiresAt: expiresAt < 0 ? undefined : expiresAt,
    usesLeft: data.at('secret_id_num_uses').count(),
    metadata: data.at('metadata').stringMap(),
  }
}

function rolePath(mount: string, name: string): string {
  return `auth/${encodeFolder(mount)}/role/${encodeName(name)}`
}
