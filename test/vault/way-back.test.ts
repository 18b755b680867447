/** Regaining a root token on HashiCorp Vault 2, which requires a token before it generates a root token. */
import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { hardenCluster } from '../../src/features/cluster/keys/harden.ts'
import { initCluster } from '../../src/features/cluster/keys/init.ts'
import { clusterStatus } from '../../src/features/cluster/keys/status.ts'
import { unsealCluster } from '../../src/features/cluster/keys/unseal.ts'
import { logOut } from '../../src/features/login/login.ts'
import { lookupSelf, sealStatus, sensitive, staticToken } from '../../src/vault/index.ts'
import { keyedCluster, PASSWORD } from '../support/cluster-hub.helper.ts'

const GENERATE = 'root-token --generate --identity a.key --identity c.key'

it('generates a root token for an administrator, or from the shares alone by following the hint', async ({ skip }) => {
  const c = await keyedCluster(1, { server: 'vault', seal: 'shamir' })
  onTestFinished(() => c.stop())
  await initCluster(c.hub, c.how())
  await hardenCluster(c.hub, c.how())
  skip((await c.ask(sealStatus)).version.startsWith('1.'), 'Vault 1 generates a root token for the shares alone')
  const first = staticToken(sensitive((await c.run(GENERATE)).stdout.trim()))
  expect((await c.ask(lookupSelf, first)).policies).toEqual(['root'])
  await c.ask((client) => client.request('POST', 'auth/token/revoke-self'), first)

  await logOut(c.hub, c.how())
  const refused = await c.run(GENERATE)
  const [, setting = 'none'] = /`([^`]+)` at the top level/.exec(refused.stderr) ?? []
  expect([refused.status, refused.stderr.includes('disable_unauthed')]).toEqual([1, false])
  expect(readFileSync(new URL('../../docs/reference/servers.md', import.meta.url), 'utf8')).toContain(setting)
  await c.restart('vault-1', (text) => `${text}\n${setting}\n`)
  await unsealCluster(c.hub, c.how())
  expect(await c.run('check')).toMatchObject({ status: 1 })
  vi.stubEnv('VAULT_TOKEN', (await c.run(GENERATE)).stdout.trim())
  expect(await c.run('harden --password-file - --yes', `${PASSWORD}-new\n`)).toMatchObject({ status: 0 })
  vi.stubEnv('VAULT_TOKEN', undefined)
  expect((await clusterStatus(c.hub, c.how())).rootTokens).toBe(0)
})
