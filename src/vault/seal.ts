/**
 * Initialises and unseals Vault. Except for `makeRecoveryKeys`, these requests need no token and work while Vault is
 * sealed.
 */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { requestVault } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import type { Field } from './decode.ts'

export interface SealStatus {
  readonly initialized: boolean
  readonly sealed: boolean
  /** `shamir` or the kind of auto-unseal. */
  readonly type: string
  /** The number of key shares required to unseal, out of `shares` in total. Both are 0 before initialisation. */
  readonly threshold: number
  readonly shares: number
  /** The number of key shares submitted so far. */
  readonly progress: number
  readonly version: string
  readonly storageType: string | undefined
  /**
   * The cluster ID, or undefined while Vault is sealed. Restoring a snapshot replaces it with the ID stored in the
   * snapshot.
   */
  readonly clusterId?: string | undefined
}

export interface KeySplit {
  readonly shares: number
  readonly threshold: number
}

export interface InitialKeys {
  /** The key shares in hexadecimal. Vault never returns them again. */
  readonly keys: readonly Sensitive<string>[]
  readonly rootToken: Sensitive<string>
}

export async function sealStatus(client: VaultClient, signal?: AbortSignal): Promise<SealStatus> {
  const { body } = await requestVault(client, 'GET', 'sys/seal-status', { signal })
  return decodeStatus(body)
}

/**
 * Initialises Vault. This works only once, and later calls throw 'vault-bad-request'. The request is therefore never
 * retried. If the response is lost, the keys are lost too. With auto-unseal, set `recovery` to get recovery keys.
 */
export async function initialize(
  client: VaultClient,
  { shares, threshold, recovery = false }: KeySplit & { readonly recovery?: boolean },
  signal?: AbortSignal,
): Promise<InitialKeys> {
  const body = recovery
    ? { recovery_shares: shares, recovery_threshold: threshold }
    : { secret_shares: shares, secret_threshold: threshold }
  const reply = await requestVault(client, 'POST', 'sys/init', { body, signal, retry: false })
  return {
    keys: reply.body
      .at(recovery ? 'recovery_keys' : 'keys')
      .strings()
      .map(sensitive),
    rootToken: sensitive(reply.body.at('root_token').string()),
  }
}

/**
 * Generates recovery keys. An OpenBao server that initialised itself has none at first. Requires an administrator's
 * token.
 */
export async function makeRecoveryKeys(
  client: VaultClient,
  { shares, threshold }: KeySplit,
): Promise<Sensitive<string>[]> {
  const body = { secret_shares: shares, secret_threshold: threshold }
  const reply = await requestVault(client, 'POST', 'sys/rotate/recovery/init', { body, retry: false })
  return reply.body.at('data').at('keys').strings().map(sensitive)
}

/** Submits one key share (hexadecimal or base64). The returned status stays sealed until the threshold is reached. */
export async function unseal(client: VaultClient, key: Sensitive<string>, signal?: AbortSignal): Promise<SealStatus> {
  const body = key.map((clear): Json => ({ key: clear }))
  const reply = await requestVault(client, 'POST', 'sys/unseal', { body, signal, retry: false })
  return decodeStatus(reply.body)
}

function decodeStatus(body: Field): SealStatus {
  return {
    initialized: body.at('initialized').boolean(),
    sealed: body.at('sealed').boolean(),
    type: body.at('type').string(),
    threshold: body.at('t').count(),
    shares: body.at('n').count(),
    progress: body.at('progress').count(),
    version: body.at('version').string(),
    clusterId: body.at('cluster_id').optional()?.string(),
    storageType: body.at('storage_type').optional()?.string(),
  }
}
