/** Generates a root token from a quorum of key shares, and lists the valid root tokens. */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { listTokens, type TokenScan } from './accessors.ts'
import { requestVault } from './typed-request.ts'
import type { VaultClient } from './client.ts'

/**
 * Generates a root token. Returns undefined if there are too few shares. If generation does not finish, this function
 * cancels it in Vault.
 *
 * OpenBao has two endpoints. `generate-root-token` is for administrators. `generate-root` needs no token, but the
 * listener's configuration must allow it. HashiCorp Vault has only `generate-root`.
 */
export async function generateRoot(
  client: VaultClient,
  api: 'generate-root-token' | 'generate-root',
  shares: readonly Sensitive<string>[],
): Promise<Sensitive<string> | undefined> {
  const post = async (step: string, sent: Json) => {
    const { body } = await requestVault(client, 'POST', `sys/${api}/${step}`, { body: sensitive(sent), retry: false })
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
    if (isOpen) await requestVault(client, 'DELETE', `sys/${api}/attempt`)
  }
}

/**
 * Returns the accessors of all valid root tokens. Requires `sudo`, and sends one request per service token in Vault.
 */
export async function listRootTokens(client: VaultClient, signal?: AbortSignal, scan?: TokenScan): Promise<string[]> {
  return (await listTokens(client, signal, scan)).flatMap(({ accessor, policies }) =>
    policies.includes('root') ? accessor : [],
  )
}
