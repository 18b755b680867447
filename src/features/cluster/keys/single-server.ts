/** Recognizes Plenum's own server, which has no cluster folder on the operator's machine. */
import { sealStatus, serverStatus, type VaultClient, VaultError } from '../../../vault/index.ts'

/** Needs an administrator's token. */
export async function isPlenumServer(client: VaultClient, signal: AbortSignal): Promise<boolean> {
  if ((await sealStatus(client, signal)).storageType === 'raft') return false
  try {
    await serverStatus(client, signal)
    return true
  } catch (error) {
    if (error instanceof VaultError && [403, 404].includes(error.status ?? 0)) return false
    throw error
  }
}
