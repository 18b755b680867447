/** Checks how Plenum's client interprets a real server's responses when something is missing, denied or too large. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import {
  enableAuth,
  patchCustomMetadata,
  readMount,
  readMounts,
  sensitive,
  staticToken,
  VaultClient,
  type VaultError,
  writePolicy,
  writeSecret,
} from '../../src/vault/index.ts'
import { ignoresNamespaces } from '../../src/vault/sys.ts'
import { field, openTarget, type Target } from '../support/target.helper.ts'

let vault: Target
beforeAll(async () => {
  vault = await openTarget()
})
afterAll(() => vault.close())

const IS_OPENBAO = process.env['PLENUM_TEST_SERVER'] === 'openbao'

it('a malformed token is reported as denied', async () => {
  const client = new VaultClient({
    address: vault.address,
    tokens: staticToken(sensitive('HVS.MALFORMED')),
    maxRetries: 0,
  })
  await expect(client.request('GET', 'sys/mounts')).rejects.toMatchObject({ code: 'vault-denied' })
  await client.close()
})

it('a nonexistent namespace is reported, or the server is detected as ignoring namespaces', async () => {
  const { address, token } = vault
  const client = new VaultClient({ address, tokens: staticToken(sensitive(token)), namespace: 'nowhere' })
  const outcome = await client.request('GET', 'sys/mounts').then(
    () => 'ignored',
    (error: VaultError) => error.code,
  )
  expect(outcome).toBe(IS_OPENBAO ? 'vault-no-namespace' : 'ignored')
  expect(await ignoresNamespaces(client)).toBe(!IS_OPENBAO)
  expect((await client.request('GET', 'sys/audit')).status).toBe(200)
  await client.close()
})

it('patching the metadata of a secret that does not exist returns false', async () => {
  expect(await patchCustomMetadata(vault.client, 'secret', 'nobody', { a: 'b' })).toBe(false)
})

it.for<[string, Record<string, string | string[]>]>([
  ['too many bytes', { value: 'x'.repeat(34_000_000) }],
  ['too many strings', Object.fromEntries(Array.from({ length: 20_000 }, (_, one) => [`k${one}`, 'x']))],
  ['too many list items', { list: Array.from({ length: 20_000 }, () => 'x') }],
])('a secret with %s is reported as too large', async ([what, data], { skip }) => {
  skip(vault.isOlderVault && what !== 'too many bytes', 'Vault 1.19.0 has no limits on JSON')
  const written = writeSecret(vault.client, 'secret', 'large', sensitive(data), 0)
  await expect(written).rejects.toMatchObject({ code: 'vault-too-large', effect: 'none' })
})

it('a token that cannot list mounts can still look up the mounts that it has access to', async () => {
  const { client, address, unique } = vault
  const approle = unique('approle')
  await enableAuth(client, approle, { type: 'approle' })
  const policy = unique('team')
  const may = ['secret/data/airflow/*', `auth/${approle}/role/*`]
  await writePolicy(client, policy, may.map((path) => `path "${path}" { capabilities = ["read"] }`).join('\n'))
  const made = await vault.request('POST', 'auth/token/create', { body: { policies: [policy] } })
  const team = new VaultClient({ address, token: String(field(made, 'auth', 'client_token')) })
  await expect(readMounts(team)).rejects.toMatchObject({ code: 'vault-denied' })
  expect(await readMount(team, 'secret')).toMatchObject({ type: 'kv', version: '2' })
  expect(await readMount(team, `auth/${approle}`)).toMatchObject({ type: 'approle' })
  await expect(readMount(team, 'nobody')).rejects.toMatchObject({ code: 'vault-denied' })
  await team.close()
})
