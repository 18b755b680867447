/**
 * The store's seal configuration. It is stored in plaintext, because it is needed before any key is available:
 *
 *     core/seal-config    {"version":1,"type":"shamir","secret_shares":5,"secret_threshold":3,"nonce":"","storeId":"<uuid>"}
 *
 * A store counts as initialised once this entry exists. The entry is therefore written last, or in the same commit as
 * everything else. Tampering with the entry can prevent unsealing but reveals nothing, because only the shares can
 * unseal the store.
 */
import { parseRecord } from '../../base/json/index.ts'
import { invalidRequest } from '../logical/index.ts'

export const SEAL_CONFIG_KEY = 'core/seal-config'

export interface SealConfig {
  readonly shares: number
  readonly threshold: number
  readonly storeId: string
}

const VERSION = 1
const MAX_SHARES = 255

/**
 * Validates the share count and threshold.
 * @throws {LogicalError} 400 with Vault's error messages
 */
export function checkShares({ shares, threshold }: Pick<SealConfig, 'shares' | 'threshold'>): void {
  const refuse = (reason: string) => invalidRequest(`invalid seal configuration: ${reason}`)
  if (!(shares >= 1)) throw refuse('shares must be at least one')
  if (!(threshold >= 1)) throw refuse('threshold must be at least one')
  if (shares > 1 && threshold === 1) throw refuse('threshold must be greater than one for multiple shares')
  if (shares > MAX_SHARES) throw refuse('shares must be less than 256')
  if (threshold > shares) throw refuse('threshold cannot be larger than shares')
}

export function encodeSealConfig({ shares, threshold, storeId }: SealConfig): Uint8Array {
  const stored = {
    version: VERSION,
    type: 'shamir',
    secret_shares: shares,
    secret_threshold: threshold,
    nonce: '',
    storeId,
  }
  return Buffer.from(JSON.stringify(stored))
}

/** Returns true if the configuration was written by a newer version of Plenum. */
export function isNewerSealConfig(bytes: Uint8Array): boolean {
  const version = parseRecord(Buffer.from(bytes).toString('utf8'))?.['version']
  return typeof version === 'number' && version > VERSION
}

/** Returns `undefined` if the bytes are not a seal configuration in the current format version. */
export function decodeSealConfig(bytes: Uint8Array): SealConfig | undefined {
  const value = parseRecord(Buffer.from(bytes).toString('utf8'))
  if (value === undefined || value['version'] !== VERSION || value['type'] !== 'shamir') return undefined
  const { secret_shares: shares, secret_threshold: threshold, storeId } = value
  if (typeof shares !== 'number' || typeof threshold !== 'number' || typeof storeId !== 'string' || storeId === '')
    return undefined
  const sound =
    Number.isInteger(shares) &&
    Number.isInteger(threshold) &&
    threshold >= 1 &&
    threshold <= shares &&
    shares <= MAX_SHARES
  return sound ? { shares, threshold, storeId } : undefined
}
