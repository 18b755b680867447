/** Closes a client when the work that needs it has ended, also if that fails. */
import type { VaultClient } from './client.ts'

export async function withClient<T>(client: VaultClient, work: (client: VaultClient) => Promise<T>): Promise<T> {
  try {
    return await work(client)
  } finally {
    await client.close()
  }
}
