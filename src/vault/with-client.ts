/** Runs a function with a client and closes the client afterwards, even if the function throws. */
import type { VaultClient } from './client.ts'

export async function withClient<T>(client: VaultClient, work: (client: VaultClient) => Promise<T>): Promise<T> {
  try {
    return await work(client)
  } finally {
    await client.close()
  }
}
