/** Reads the identity engine, which knows the role behind an entity ID. */
import { ask } from './ask.ts'
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'
import { encodeName } from './path.ts'

/**
 * The AppRole role that logs in as this entity. Undefined if there is no single such role, or the token may not read
 * the entity. Vault's default policy lets each token read its own.
 */
export async function roleOfEntity(client: VaultClient, id: string, signal?: AbortSignal): Promise<string | undefined> {
  try {
    const { status, body } = await ask(client, 'GET', `identity/entity/id/${encodeName(id)}`, { signal })
    const [alias, other] = status === 200 ? (body.at('data').at('aliases').optional()?.items() ?? []) : []
    if (alias?.at('mount_type').optional()?.string() !== 'approle' || other !== undefined) return undefined
    return alias.at('metadata').optional()?.at('role_name').optional()?.string()
  } catch (error) {
    if (error instanceof VaultError && ['vault-denied', 'vault-not-found'].includes(error.code)) return undefined
    throw error
  }
}
