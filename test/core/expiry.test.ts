/** The embedded server's clock has only milliseconds, yet a deletion must never pass for an expiry. */
import { expect, it, onTestFinished } from 'vitest'
import { startTestServer } from '../../src/api/testing.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { deleteSecret, staticToken, VaultClient, writeSecret } from '../../src/vault/index.ts'
import { hasExpired } from '../../src/vault/kv2-expiry.ts'

it('tells a deletion from an expiry when both come exactly ten minutes after the write', async () => {
  let now = Date.parse('2031-01-06T00:00:00Z')
  const server = await startTestServer({ now: () => now })
  const client = new VaultClient({ address: server.address, tokens: staticToken(server.rootToken) })
  onTestFinished(async () => {
    await client.close()
    await server.close()
  })
  await client.request('POST', 'sys/mounts/timed', { body: { type: 'kv', options: { version: '2' } } })
  await client.request('POST', 'timed/metadata/expired', { body: { delete_version_after: '10m' } })
  for (const path of ['deleted', 'expired']) await writeSecret(client, 'timed', path, sensitive({ a: 'b' }), 0)
  now += 600_000
  await deleteSecret(client, 'timed', 'deleted')
  expect(await hasExpired(client, 'timed', 'deleted')).toBe(false)
  expect(await hasExpired(client, 'timed', 'expired')).toBe(true)
})
