/** Initialises and unseals a Vault. All requests but one need no token, and work while the Vault is sealed. */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { ask } from './ask.ts'
import type { VaultClient } from './client.ts'
import type { Field } from './decode.ts'

export interface SealStatus {
  readonly initialized: boolean
  readonly sealed: boolean
  /** `shamir` or the kind of auto-unseal. */
  readonly type: string
  /** Key shares needed, and made. Both 0 before initialisation. */
  readonly threshold: number
  readonly shares: number
  /** Shares given so far. */
  readonly progress: number
  readonly version: string
  readonly storageType: string | undefined
  /** Undefined while sealed. A restored snapshot brings its own. */
  readonly clusterId?: string | undefined
}

export interface KeySplit {
  readonly shares: number
  readonly threshold: number
}

export interface InitialKeys {
  /** Key shares, hexadecimal. This is the only time that Vault shows them. */
  readonly keys: readonly Sensitive<string>[]
  readonly rootToken: Sensitive<string>
}

export async function sealStatus(client: VaultClient, signal?: AbortSignal): Promise<SealStatus> {
  const { body } = await ask(client, 'GET', 'sys/seal-status', { signal })
  return decodeStatus(body)
}

/**
 * Works once in the life of a Vault; later calls throw 'vault-bad-request'. So it is not sent again when the answer is
 * lost: the keys are lost with it. A Vault that unseals itself needs `recovery`, and gives recovery keys.
 */
export async function initialize(
  client: VaultClient,
  { shares, threshold, recovery = false }: KeySplit & { readonly recovery?: boolean },
  signal?: AbortSignal,
): Promise<InitialKeys> {
  const body = recovery
    ? { recovery_shares: shares, recovery_threshold: threshold }
    : { secret_shares: shares, secret_threshold: threshold }
  const reply = await ask(client, 'POST', 'sys/init', { body, signal, retry: false })
  return {
    keys: reply.body
      .at(recovery ? 'recovery_keys' : 'keys')
      .strings()
      .map(sensitive),
    rootToken: sensitive(reply.body.at('root_token').string()),
  }
}

/** For an OpenBao that initialised itself, and so has none. Needs an administrator's token. */
export async function makeRecoveryKeys(
  client: VaultClient,
  { shares, threshold }: KeySplit,
): Promise<Sensitive<string>[]> {
  const body = { secret_shares: shares, secret_threshold: threshold }
  const reply = await ask(client, 'POST', 'sys/rotate/recovery/init', { body, retry: false })
  return reply.body.at('data').at('keys').strings().map(sensitive)
}

/** Gives one key share (hexadecimal or base64). Below the threshold the status comes back still sealed. */
export async function unseal(client: VaultClient, key: Sensitive<string>, signal?: AbortSignal): Promise<SealStatus> {
  const body = key.map((clear): Json => ({ key: clear }))
  const reply = await ask(client, 'POST', 'sys/unseal', { body, signal, retry: false })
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
