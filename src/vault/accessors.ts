/** Looks up and revokes service tokens by their accessors. Batch tokens have no accessor. */
import { mapBounded } from '../base/concurrency/index.ts'
import { requestVault, requestKeys, type Reply } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import type { VaultRequestOptions } from './client-options.ts'
import { VaultError } from './errors.ts'

export interface StoredToken {
  readonly accessor: string
  /** The API path that created the token, such as `auth/userpass/login/admin` or `auth/token/create-orphan`. */
  readonly path: string
  readonly policies: readonly string[]
  readonly isOrphan: boolean
  /**
   * The ID of the Vault entity that owns the token, or empty if there is none. Child tokens have the same entity ID.
   */
  readonly entityId: string
  readonly metadata: Readonly<Record<string, string>>
  /** The creation time in Unix ms, with one-second precision. */
  readonly createdAt: number
}

export interface TokenScan {
  /**
   * Receives the accessors that Vault lists but refuses to look up, as HashiCorp Vault does after some changes of
   * leader. Without it, such an accessor is an error.
   */
  readonly onUnreadable?: ((accessors: readonly string[]) => void) | undefined
  readonly onProgress?: ((done: number, total: number) => void) | undefined
}

const UNKNOWN_ACCESSOR = 'plenumPermissionCheck000'

/** Lists all service tokens in Vault. Requires `sudo`, and sends one request per token. */
export async function listTokens(
  client: VaultClient,
  signal?: AbortSignal,
  { onUnreadable, onProgress }: TokenScan = {},
): Promise<StoredToken[]> {
  const accessors = await listAccessors(client, signal)
  const unreadable: string[] = []
  let done = 0
  const found = await mapBounded(accessors, client.pace, async (accessor) => {
    const token = await lookUp(client, accessor, signal).catch((error: unknown) => {
      if (onUnreadable === undefined || !(error instanceof VaultError && error.code === 'vault-denied')) throw error
      unreadable.push(accessor)
    })
    onProgress?.((done += 1), accessors.length)
    return token ?? []
  })
  if (unreadable.length > 0) {
    // Vault gives the same response to a caller without permission. Only that caller is also denied an unknown accessor.
    await lookUp(client, UNKNOWN_ACCESSOR, signal)
    onUnreadable?.(unreadable.sort())
  }
  return found.flat()
}

/** Returns undefined if the token has expired or been revoked. */
async function lookUp(client: VaultClient, accessor: string, signal?: AbortSignal): Promise<StoredToken | undefined> {
  // A new login would hide that the caller's own token stopped working in the middle of a scan.
  const data = (await requestByAccessor(client, 'lookup', accessor, { signal, keepsToken: true }))?.body.at('data')
  return (
    data && {
      accessor,
      path: data.at('path').string(),
      policies: data.at('policies').optional()?.strings() ?? [],
      isOrphan: data.at('orphan').boolean(),
      entityId: data.at('entity_id').optional()?.string() ?? '',
      metadata: data.at('meta').stringMap(),
      createdAt: data.at('creation_time').count() * 1000,
    }
  )
}

/** Lists the accessors of all service tokens in Vault. Requires `sudo`. */
function listAccessors(client: VaultClient, signal?: AbortSignal): Promise<string[]> {
  return requestKeys(client, 'auth/token/accessors', signal)
}

/** Revokes a token and its children. Does nothing if the token has already expired or been revoked. */
export async function revokeAccessor(client: VaultClient, accessor: string, signal?: AbortSignal): Promise<void> {
  await requestByAccessor(client, 'revoke', accessor, { signal })
}

async function requestByAccessor(
  client: VaultClient,
  verb: 'lookup' | 'revoke',
  accessor: string,
  options: VaultRequestOptions,
): Promise<Reply | undefined> {
  try {
    return await requestVault(client, 'POST', `auth/token/${verb}-accessor`, { ...options, body: { accessor } })
  } catch (error) {
    if (error instanceof VaultError && /invalid accessor|bad token|token not found/.test(error.message))
      return undefined
    throw error
  }
}
