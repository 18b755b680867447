/** The service tokens of others, known by their accessors. Batch tokens have none. */
import { mapBounded } from '../base/concurrency/index.ts'
import { ask, askForKeys, type Reply } from './ask.ts'
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'

export interface StoredToken {
  readonly accessor: string
  /** The request that created it: `auth/userpass/login/admin`, `auth/token/create-orphan`. */
  readonly path: string
  readonly policies: readonly string[]
  readonly isOrphan: boolean
  /** Shared by a login's tokens and their children. Empty if there is none. */
  readonly entityId: string
  readonly metadata: Readonly<Record<string, string>>
  /** Unix ms, in whole seconds. */
  readonly createdAt: number
}

/** All service tokens of the Vault. Needs `sudo`, and one request for each. */
export async function listTokens(client: VaultClient, signal?: AbortSignal): Promise<StoredToken[]> {
  const found = await mapBounded(await listAccessors(client, signal), client.pace, async (accessor) => {
    const data = (await askUnlessEnded(client, 'lookup', accessor, signal))?.body.at('data')
    if (data === undefined) return []
    return {
      accessor,
      path: data.at('path').string(),
      policies: data.at('policies').optional()?.strings() ?? [],
      isOrphan: data.at('orphan').boolean(),
      entityId: data.at('entity_id').optional()?.string() ?? '',
      metadata: data.at('meta').stringMap(),
      createdAt: data.at('creation_time').count() * 1000,
    }
  })
  return found.flat()
}

/** Those of the whole Vault; needs `sudo`. */
export function listAccessors(client: VaultClient, signal?: AbortSignal): Promise<string[]> {
  return askForKeys(client, 'auth/token/accessors', signal)
}

/** Empty for a token that has ended. */
export async function policiesOfAccessor(
  client: VaultClient,
  accessor: string,
  signal?: AbortSignal,
): Promise<string[]> {
  const reply = await askUnlessEnded(client, 'lookup', accessor, signal)
  return reply?.body.at('data').at('policies').optional()?.strings() ?? []
}

/** Ends its children too. Does nothing for a token that has ended. */
export async function revokeAccessor(client: VaultClient, accessor: string, signal?: AbortSignal): Promise<void> {
  await askUnlessEnded(client, 'revoke', accessor, signal)
}

async function askUnlessEnded(
  client: VaultClient,
  verb: 'lookup' | 'revoke',
  accessor: string,
  signal: AbortSignal | undefined,
): Promise<Reply | undefined> {
  try {
    return await ask(client, 'POST', `auth/token/${verb}-accessor`, { body: { accessor }, signal })
  } catch (error) {
    if (error instanceof VaultError && /invalid accessor|bad token|token not found/.test(error.message))
      return undefined
    throw error
  }
}
