/**
 * Identifies a Vault by its cluster ID, which every unsealed node reports without requiring a token. Comparing IDs can
 * detect a wrong address. It cannot detect a malicious server, because the ID is public and any server could report it.
 */
import type { VaultClientOptions } from './client-options.ts'
import { VaultClient } from './client.ts'
import { VaultError, type VaultErrorCode } from './errors.ts'
import { sealStatus } from './seal.ts'
import { noToken } from './token-providers.ts'

type Connection = Omit<VaultClientOptions, 'tokens'>

/**
 * The timeout for requesting the cluster ID from a configured address, to compare it with the ID at VAULT_ADDR. Keep it
 * short: users often set VAULT_ADDR because a firewall blocks the configured address, which makes this request hang.
 */
const PROBE_TIMEOUT_MS = 3000

/** The errors caused by a gateway that does not forward `sys/seal-status`. */
const BLOCKED_BY_GATEWAY: ReadonlySet<VaultErrorCode> = new Set([
  'vault-denied',
  'vault-not-found',
  'vault-bad-request',
  'vault-unsupported',
  'vault-malformed-answer',
])

/**
 * Returns the server's cluster ID. Returns undefined if the server has no cluster ID or a proxy blocks the request.
 * @throws {VaultError} if the server is sealed or unavailable
 */
export async function readClusterId(connection: Connection): Promise<string | undefined> {
  // The ID belongs to the whole server, not to a namespace.
  const client = new VaultClient({ ...connection, namespace: undefined, tokens: noToken })
  try {
    const { sealed, clusterId } = await sealStatus(client)
    if (!sealed) return clusterId || undefined
    const call = { method: 'GET', path: 'sys/seal-status', address: client.address } as const
    throw new VaultError('vault-sealed', `Vault at ${client.address} is sealed`, call)
  } catch (error) {
    if (error instanceof VaultError && BLOCKED_BY_GATEWAY.has(error.code)) return undefined
    throw error
  } finally {
    await client.close()
  }
}

/**
 * Requests the cluster ID from each address, skipping addresses that do not respond. `connection` supplies the TLS
 * settings.
 */
export async function clusterIdsAt(addresses: readonly string[], connection: Connection): Promise<string[]> {
  const once = { ...connection, otherAddresses: [], cluster: undefined, maxRetries: 0, timeoutMs: PROBE_TIMEOUT_MS }
  const ids = addresses.map((address) =>
    readClusterId({ ...once, address }).catch((error: unknown) => {
      if (error instanceof VaultError) return undefined
      throw error
    }),
  )
  return (await Promise.all(ids)).filter((id) => id !== undefined)
}
