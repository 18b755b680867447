/**
 * Tells one Vault from another by its cluster ID, which every unsealed node reports without a token. The ID is public,
 * so it detects a wrong address, not a server that lies.
 */
import type { VaultClientOptions } from './client-options.ts'
import { VaultClient } from './client.ts'
import { VaultError, type VaultErrorCode } from './errors.ts'
import { sealStatus } from './seal.ts'
import { noToken } from './token-providers.ts'

type Connection = Omit<VaultClientOptions, 'tokens'>

/** Short, because the usual reason to use another address is that a firewall drops packets to the usual one. */
const PROBE_TIMEOUT_MS = 3000

/** What a gateway that does not forward `sys/seal-status` causes. */
const HIDDEN: ReadonlySet<VaultErrorCode> = new Set([
  'vault-denied',
  'vault-not-found',
  'vault-bad-request',
  'vault-unsupported',
  'vault-malformed-answer',
])

/** Undefined if the server has no ID, or a proxy hides it. @throws {VaultError} if the server is sealed or unavailable */
export async function readClusterId(connection: Connection): Promise<string | undefined> {
  // The ID belongs to the whole server, not to a namespace.
  const client = new VaultClient({ ...connection, namespace: undefined, tokens: noToken })
  try {
    const { sealed, clusterId } = await sealStatus(client)
    if (!sealed) return clusterId || undefined
    const call = { method: 'GET', path: 'sys/seal-status', address: client.address } as const
    throw new VaultError('vault-sealed', `Vault at ${client.address} is sealed`, call)
  } catch (error) {
    if (error instanceof VaultError && HIDDEN.has(error.code)) return undefined
    throw error
  } finally {
    await client.close()
  }
}

/** The IDs reported by those of `addresses` that respond. `connection` supplies the TLS settings. */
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
