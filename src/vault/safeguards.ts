/** Manages Vault's server-wide safeguards: audit devices and the rate limit. */
import { requestVault, requestKeys } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import type { JsonRecord } from './decode.ts'
import { encodeName } from './path.ts'

export interface RateLimit {
  readonly name: string
  /** Requests per second, per client address. */
  readonly rate: number
}

const LIMITS = 'sys/quotas/rate-limit'

/** Returns the names of the enabled audit devices. Requires `sudo`. */
export async function listAuditDevices(client: VaultClient, signal?: AbortSignal): Promise<string[]> {
  const { body } = await requestVault(client, 'GET', 'sys/audit', { signal })
  return Object.keys(body.at('data').optional()?.record() ?? {}).map((path) => path.slice(0, -1))
}

/**
 * Enables an audit device. OpenBao rejects this request, because it only accepts audit devices from its configuration
 * file.
 */
export async function enableAuditDevice(
  client: VaultClient,
  { name, type, options }: { readonly name: string; readonly type: string; readonly options: JsonRecord },
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'PUT', `sys/audit/${encodeName(name)}`, {
    body: { type, options },
    signal,
    retry: 'checked',
  })
}

/** Returns the global rate limit, which applies to all paths. Vault allows at most one. */
export async function readRateLimit(client: VaultClient, signal?: AbortSignal): Promise<RateLimit | undefined> {
  for (const name of await requestKeys(client, LIMITS, signal)) {
    const { body } = await requestVault(client, 'GET', `${LIMITS}/${encodeName(name)}`, { signal })
    const { path, rate, interval } = body.at('data').record()
    if (path === '') return { name, rate: Number(rate) / Number(interval) }
  }
  return undefined
}

export async function writeRateLimit(
  client: VaultClient,
  { name, rate }: RateLimit,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', `${LIMITS}/${encodeName(name)}`, { body: { rate, interval: '1s' }, signal })
}
