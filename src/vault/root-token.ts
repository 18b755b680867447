/** Root tokens: a new one for a quorum of shares, and those that are valid now. */
import { mapBounded } from '../base/concurrency/index.ts'
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { ask, askForKeys } from './ask.ts'
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'

/**
 * OpenBao serves `generate-root-token` to administrators, and `generate-root` to anybody if its listener allows that.
 * HashiCorp Vault has only the second. Undefined if the shares are too few. No attempt of this call is left open.
 */
export async function generateRoot(
  client: VaultClient,
  api: 'generate-root-token' | 'generate-root',
  shares: readonly Sensitive<string>[],
): Promise<Sensitive<string> | undefined> {
  const post = async (step: string, sent: Json) => {
    const { body } = await ask(client, 'POST', `sys/${api}/${step}`, { body: sensitive(sent), retry: false })
    return body.at('data').optional() ?? body
  }
  const attempt = await post('attempt', {})
  let isOpen = true
  try {
    for (const share of shares) {
      const state = await post('update', { key: share.reveal(), nonce: attempt.at('nonce').string() })
      isOpen = !state.at('complete').boolean()
      if (isOpen) continue
      const pad = Buffer.from(attempt.at('otp').string())
      const encoded = Buffer.from(state.at('encoded_token').string(), 'base64')
      return sensitive(String.fromCodePoint(...encoded.map((byte, index) => byte ^ pad.readUInt8(index))))
    }
    return undefined
  } finally {
    if (isOpen) await ask(client, 'DELETE', `sys/${api}/attempt`)
  }
}

/** The accessors of all valid root tokens. Needs `sudo`, and one request for each service token of the Vault. */
export async function listRootTokens(client: VaultClient, signal?: AbortSignal): Promise<string[]> {
  const accessors = await askForKeys(client, 'auth/token/accessors', signal)
  const found = await mapBounded(accessors, client.pace, async (accessor) => {
    try {
      const { body } = await ask(client, 'POST', 'auth/token/lookup-accessor', { body: { accessor }, signal })
      return body.at('data').at('policies').optional()?.strings().includes('root') === true ? [accessor] : []
    } catch (error) {
      // The token has ended since the list was made.
      if (error instanceof VaultError && /invalid accessor|bad token/.test(error.errors.join())) return []
      throw error
    }
  })
  return found.flat()
}
