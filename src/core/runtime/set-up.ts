/** Recognizes a hub in a Vault whose environment record is missing, or hidden from the token. */
import { catalogFolder, type Hub, operatorName } from '../../hub/index.ts'
import { listSecrets, readPolicy, type VaultClient, VaultError } from '../../vault/index.ts'

/** Returns undefined if the token can read neither the hub's catalogs nor its policies. */
export async function isSetUp(hub: Pick<Hub, 'name' | 'vault'>, client: VaultClient): Promise<boolean | undefined> {
  const hasCatalog = await wasApplied(hub, client)
  if (hasCatalog === true) return true
  return (await exists(() => readPolicy(client, operatorName(hub)))) ?? hasCatalog
}

/** Unlike `isSetUp`, this is false after an administrator's preparation. Undefined if the token cannot tell. */
export function wasApplied(hub: Pick<Hub, 'name' | 'vault'>, client: VaultClient): Promise<boolean | undefined> {
  return exists(async () => (await listSecrets(client, hub.vault.mount, catalogFolder(hub.name)))[0])
}

/** Returns whether `read` finds something, or undefined if permission is denied. */
async function exists(read: () => Promise<unknown>): Promise<boolean | undefined> {
  try {
    return (await read()) !== undefined
  } catch (error) {
    if (error instanceof VaultError && error.code === 'vault-denied') return undefined
    if (error instanceof VaultError && error.code === 'vault-not-found') return false
    throw error
  }
}
