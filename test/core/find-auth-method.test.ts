/** A restricted token may not list auth methods, but Plenum must still find the AppRole mount with it. */
import { expect, it, onTestFinished } from 'vitest'
import { authAt } from '../../src/core/apply/find-auth-method.ts'
import { enableAuth, sensitive, staticToken, VaultClient, writePolicy } from '../../src/vault/index.ts'
import { field, openTarget } from '../support/target.helper.ts'

it('finds an auth method with a token that only has permissions under its path', async () => {
  const target = await openTarget()
  const name = target.unique('roles')
  await enableAuth(target.client, name, { type: 'approle' })
  await writePolicy(target.client, name, `path "auth/${name}/role/one" { capabilities = ["read"] }`)
  const created = await target.request('POST', 'auth/token/create', { body: { policies: [name] } })
  const tokens = staticToken(sensitive(String(field(created, 'auth', 'client_token'))))
  const client = new VaultClient({ address: target.address, tokens })
  onTestFinished(async () => {
    await client.close()
    await target.close()
  })
  expect(await authAt(client, name)).toMatchObject({ type: 'approle' })
})
