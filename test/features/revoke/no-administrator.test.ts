/** Follows "Revoke a user when no administrator is left" on a server whose operator was added by hand. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { freePort } from '../../ports.helper.ts'
import { launchServer, stopServer, stopServers } from '../../support/plenum-server.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-no-administrator-'))
afterAll(async () => {
  await stopServers()
  rmSync(folder, { recursive: true })
})

it('creates an administrator from the unseal shares, who revokes and removes the operator', async () => {
  const port = await freePort()
  const listen = `127.0.0.1:${port}`
  const put = (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o600 })
  const post = async (path: string, body: object, token = '') => {
    const init = { method: 'POST', body: JSON.stringify(body), headers: { 'x-vault-token': token } }
    const response = await fetch(`http://${listen}/v1/${path}`, init)
    return { status: response.status, ...JSON.parse((await response.text()) || '{}') }
  }
  const plenum = async (line: string, token?: string) => {
    const env = { HOME: folder, VAULT_ADDR: `http://${listen}`, VAULT_TOKEN: token }
    const ran = await runPlenum(line.split(' '), { cwd: folder, env, input: 'a long planted password' })
    expect(ran.status, ran.stderr).toBe(0)
    return ran
  }
  const start = () => launchServer(['--data=data', '--audit-folder=log', `--port=${port}`], { folder })
  put(
    'plenum.yaml',
    `version: 1
hub: my-hub
airflow: { version: "3.3", provider: "4.8" }
projects: { cranes: { variables: { shift: night } } }
environments: { prod: { vault: { address: "http://${listen}" } } }
`,
  )
  const { child } = await start()
  const {
    root_token: root,
    keys_base64: [key],
  } = await post('sys/init', { secret_shares: 1, secret_threshold: 1 })
  put('shares', key)
  await post('sys/unseal', { key })
  await post('sys/audit/file', { type: 'file', options: { file_path: `${folder}/log/audit.log` } }, root)
  await plenum('up -e prod --yes', root)
  await post('sys/auth/userpass', { type: 'userpass' }, root)
  const password = { password: 'planted' }
  const token_policies = 'plenum-my-hub-operator'
  await post('auth/userpass/users/operator', { ...password, token_policies }, root)
  await post('auth/token/revoke-self', {}, root)
  const logIn = () => post('auth/userpass/login/operator', password)
  const session = (await logIn()).auth.client_token
  expect((await plenum('people -e prod', session)).stderr).toContain('this list is incomplete')

  await stopServer(child)
  await plenum('server generate-root --data data --audit-folder log --shares shares --out root-token')
  await start()
  await post('sys/unseal', { key })
  const fresh = readFileSync(join(folder, 'root-token'), 'utf8').trim()
  await plenum('cluster harden -e prod --admin ada --password-file - --yes', fresh)
  expect((await plenum('people -e prod')).stdout).toMatch(
    /external +operator +policy plenum-my-hub-operator \(auth\/userpass/,
  )

  expect((await plenum('revoke person:operator -e prod --yes')).stdout).toContain('variable:shift')
  expect([(await logIn()).status, (await post('auth/token/lookup-self', {}, session)).status]).toEqual([400, 403])
  expect((await plenum('people remove operator -e prod --yes')).stderr).toContain(
    'remove the user auth/userpass/users/operator',
  )
  expect((await plenum('people -e prod')).stdout).not.toContain('operator')
  expect((await plenum('revoke -e prod')).stderr).toContain('no active revocations')
})
