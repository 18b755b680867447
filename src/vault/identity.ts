/** Looks up the role for an entity ID in Vault's identity engine. */
import { requestVault } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'
import { encodeName } from './path.ts'

/**
 * Returns the AppRole role that this entity belongs to. Returns undefined unless exactly one role matches, and also if
 * access to the entity is denied. Vault's default policy lets every token read its own entity.
 */
export async function roleOfEntity(client: VaultClient, id: string, signal?: AbortSignal): Promise<string | undefined> {
  try {
    const { status, body } = await requestVault(client, 'GET', `identity/entity/id/${encodeName(id)}`, { signal })
    const [alias, other] = status === 200 ? (body.at('data').at('aliases').optional()?.items() ?? []) : []
    if (alias?.at('mount_type').optional()?.string() !== 'approle' || other !== undefined) return undefined
    return alias.at('metadata').optional()?.at('role_name').optional()?.string()
  } catch (error) {
    if (error instanceof VaultError && ['vault-denied', 'vault-not-found'].includes(error.code)) return undefined
    throw error
  }
}
