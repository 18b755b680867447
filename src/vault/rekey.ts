/** Replaces a server's key shares. The old shares stay valid until the new ones have been sent back for verification. */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import type { VaultClient } from './client.ts'
import type { Field } from './decode.ts'
import { VaultError } from './errors.ts'
import type { KeySplit } from './seal.ts'
import { requestVault } from './typed-request.ts'

type Shares = readonly Sensitive<string>[]

export interface Rekey {
  /** Whether an earlier attempt is still open. */
  readonly isStarted: boolean
  /** Cancels any open attempt, and generates new shares. `verify` makes them the valid ones. */
  start(current: Shares, split: KeySplit): Promise<{ keys: Shares; verify: () => Promise<void> }>
  cancel(): Promise<void>
}

/** OpenBao has its own endpoints. Changes nothing. @throws {VaultError} */
export function openRekey(client: VaultClient, isRecovery: boolean): Promise<Rekey> {
  return rekeyAt(client, isRecovery ? 'rotate/recovery' : 'rotate/root').catch((error: unknown) => {
    if (!(error instanceof VaultError && error.status === 404)) throw error
    return rekeyAt(client, isRecovery ? 'rekey-recovery-key' : 'rekey')
  })
}

async function rekeyAt(client: VaultClient, api: string): Promise<Rekey> {
  async function send(step: string, sent?: Json): Promise<Field> {
    const options = sent === undefined ? {} : { body: sensitive(sent), retry: false }
    const { body } = await requestVault(client, sent === undefined ? 'GET' : 'POST', `sys/${api}/${step}`, options)
    return body.at('data').optional() ?? body
  }
  async function submit(step: string, shares: Shares, nonce: string): Promise<Field> {
    for (const share of shares) {
      const state = await send(step, { key: share.reveal(), nonce })
      if (state.at('complete').optional()?.boolean() === true) return state
    }
    const request = { method: 'POST', path: `sys/${api}/${step}`, address: client.address } as const
    throw new VaultError('vault-unsupported', `${client.address} wants more key shares than its threshold`, request)
  }
  async function cancel(): Promise<void> {
    const nonce = (await send('init')).at('nonce').optional()?.string()
    if (nonce) await requestVault(client, 'DELETE', `sys/${api}/init`, { body: { nonce } })
  }
  return {
    isStarted: (await send('init')).at('started').boolean(),
    cancel,
    async start(current, { shares, threshold }) {
      await cancel()
      const attempt = await send('init', {
        secret_shares: shares,
        secret_threshold: threshold,
        require_verification: true,
      })
      const made = await submit('update', current, attempt.at('nonce').string())
      const keys = made.at('keys').strings().map(sensitive)
      return { keys, verify: async () => void (await submit('verify', keys, made.at('verification_nonce').string())) }
    },
  }
}
