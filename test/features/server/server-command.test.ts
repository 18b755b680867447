/** Tests `plenum server` in its own process. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { sensitive, staticToken, VaultClient } from '../../../src/vault/index.ts'
import { launchServer, stopServer, stopServers } from '../../support/plenum-server.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-server-command-'))
afterEach(stopServers)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

async function withClient<T>(address: string, token: string, work: (client: VaultClient) => Promise<T>): Promise<T> {
  const client = new VaultClient({ address, tokens: staticToken(sensitive(token)) })
  try {
    return await work(client)
  } finally {
    await client.close()
  }
}

describe('--dev', () => {
  it('prints its unseal key and root token, and does not store the token', async () => {
    const flags = ['--dev', '--dev-root-token-id=root', '--port=0']
    const { out, address, child } = await launchServer(flags, { folder, until: /^Root Token: .*$/m })
    expect(/^Root Token: (.*)$/m.exec(out)?.[1]).toBe('root')
    const unsealKey = /^Unseal Key: (.*)$/m.exec(out)?.[1] ?? ''
    expect(Buffer.from(unsealKey, 'base64')).toHaveLength(32)
    await withClient(address, 'root', async (client) => {
      await client.request('POST', 'secret/data/a', { body: { data: { k: 'v' } } })
      expect((await client.request('GET', 'secret/data/a')).body).toMatchObject({ data: { data: { k: 'v' } } })
      await client.request('PUT', 'sys/seal')
      await client.request('PUT', 'sys/unseal', { body: { key: unsealKey } })
      expect((await client.request('GET', 'sys/seal-status')).body).toMatchObject({ sealed: false })
    })
    expect(existsSync(join(folder, '.vault-token'))).toBe(false)
    expect(await stopServer(child)).toBe(0)
  })

  it('S10: prints no value or secret path', async () => {
    const { address, child, log } = await launchServer(['--dev', '--dev-root-token-id=root', '--port=0'], { folder })
    await withClient(address, 'root', async (client) => {
      await client.request('POST', 'secret/data/planted-path', { body: { data: { key: 'planted-value' } } })
      await expect(client.request('POST', 'auth/token/create', { body: { ttl: 'planted' } })).rejects.toThrow('ttl')
    })
    expect(await stopServer(child)).toBe(0)
    expect(log()).toMatch(/^the server is unsealed[^\n]*\n$/)
  })

  it('accepts VAULT_DEV_ROOT_TOKEN_ID', async () => {
    const env = { VAULT_DEV_ROOT_TOKEN_ID: 'mine' }
    const { address } = await launchServer(['--dev', '--port=0'], { folder, until: /^Root Token: mine$/m, env })
    expect(
      (await withClient(address, 'mine', (client) => client.request('GET', 'auth/token/lookup-self'))).body,
    ).toMatchObject({
      data: { policies: ['root'] },
    })
  })
})

describe('--data', () => {
  it('keeps the store after the server stops', async () => {
    const flags = ['--data=kept', '--audit-folder=audit', '--port=0']
    const first = await launchServer(flags, { folder })
    const keys = await withClient(first.address, 'none-yet', async (client) => {
      const { body } = await client.request('PUT', 'sys/init', { body: { secret_shares: 1, secret_threshold: 1 } })
      return body as { readonly keys_base64: readonly string[]; readonly root_token: string }
    })
    const key = keys.keys_base64[0] ?? ''
    await withClient(first.address, keys.root_token, async (client) => {
      await client.request('PUT', 'sys/unseal', { body: { key } })
      await client.request('PUT', 'sys/audit/f', { body: { type: 'file', options: { file_path: 'a.log' } } })
      await client.request('PUT', 'sys/policies/acl/kept', { body: { policy: 'path "a" {}' } })
    })
    expect(await stopServer(first.child)).toBe(0)
    expect(readFileSync(join(folder, 'audit/a.log'), 'utf8')).toContain('sys/policies/acl/kept')

    const second = await launchServer(flags, { folder })
    await withClient(second.address, keys.root_token, async (client) => {
      await client.request('PUT', 'sys/unseal', { body: { key } })
      expect((await client.request('GET', 'sys/policies/acl/kept')).body).toMatchObject({ data: { name: 'kept' } })
    })
  })
})
