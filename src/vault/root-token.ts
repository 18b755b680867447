/** Root tokens: a new one for a quorum of shares, and those that are valid now. */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { listTokens } from './accessors.ts'
import { ask } from './ask.ts'
import type { VaultClient } from './client.ts'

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
  return (await listTokens(client, signal)).flatMap(({ accessor, policies }) =>
    policies.includes('root') ? accessor : [],
  )
}
