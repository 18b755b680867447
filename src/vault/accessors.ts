/** The service tokens of others, known by their accessors. Batch tokens have none. */
import { ask, askForKeys, type Reply } from './ask.ts'
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'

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
