/**
 * Opens what a built-in production server of 0.4.0 stored. It had quotas, a token role, a password policy, CORS settings,
 * an audit file in /var/log/plenum and a socket audit device with `log_raw`.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { launchServer, type ServerProcess, stopServers } from '../../support/plenum-server.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

const SAMPLE = join(import.meta.dirname, '../../older-hubs/built-in-server')
const HOLDERS = '--identity holder-1.key --identity holder-2.key'

let folder: string
let server: ServerProcess
const read = (name: string) => readFileSync(join(folder, name), 'utf8').trim()

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'plenum-built-in-'))
  cpSync(SAMPLE, folder, { recursive: true })
})
afterEach(async () => {
  await stopServers()
  rmSync(folder, { recursive: true })
})

async function plenum(line: string, token?: string) {
  const env = { HOME: folder, VAULT_TOKEN: token }
  const ran = await runPlenum(line.split(' '), { cwd: folder, env, input: 'sample password of admin' })
  expect(ran.status, ran.stderr).toBe(0)
  return ran
}

async function serve(data: string): Promise<void> {
  server = await launchServer(['--data', data, '--port', '0'], { folder })
  writeFileSync(join(folder, 'plenum.yaml'), read('plenum.yaml').replace(/http:[^"]+/, server.address))
}

async function ask(path: string, token: string, body?: object) {
  const init = { headers: { 'x-vault-token': token }, ...(body && { method: 'POST', body: JSON.stringify(body) }) }
  const response = await fetch(`${server.address}/v1/${path}`, init)
  return { status: response.status, ...(await response.json()) }
}

async function expectValues(token: string): Promise<void> {
  const key = 'secret/data/airflow/variables/shop_key'
  expect((await ask(`${key}?version=1`, token)).data.data).toEqual({ value: 'first-key' })
  expect((await ask(key, token)).data.data).toEqual({ value: 'second-key' })
  const { data } = await ask('secret/data/airflow/connections/shop_db', token)
  expect(data.data).toMatchObject({ login: 'etl', password: 'sample-db-password' })
  expect((await ask('old/note', token)).data).toEqual({ text: 'in version 1' })
}

it('opens the store on loopback with a new root token, and keeps auditing', async () => {
  const { stderr } = await plenum('server generate-root --data data --shares shares --out root-token')
  const root = read('root-token')
  expect(stderr).toContain('"path":"sys/generate-root/update"')
  expect(stderr).not.toContain(root)

  await serve('data')
  await plenum(`cluster unseal -e prod ${HOLDERS} --trust`)
  await expectValues(root)
  expect((await plenum('show shop_key --reveal -e prod --trust', root)).stdout).toContain('second-key')
  const login = await ask('auth/plenum-shop/login/reader', '', { password: 'sample password of reader' })
  expect(login.auth.policies).toContain('plenum-shop-read-shop')

  for (const device of ['file/', 'collector/'])
    expect(server.log()).toContain(`audit device ${device} is not a file in this server's audit folder`)
  await expect.poll(server.printed).toContain('"path":"auth/plenum-shop/login/reader"')
  for (const secret of [root, 'second-key', 'sample-db-password', 'sample password'])
    expect(server.printed()).not.toContain(secret)
})

it('accepts a token from a token role, but does not renew it', async () => {
  await serve('data')
  await plenum(`cluster unseal -e prod ${HOLDERS} --trust`)
  expect((await ask('auth/token/lookup-self', read('role-token'))).data.role).toBe('nightly')
  expect(await ask('auth/token/renew-self', read('role-token'), {})).toMatchObject({ status: 400 })
})

it('restores the backup into an empty store on loopback', async () => {
  await serve('empty')
  await plenum(`backup restore -e prod --from backups ${HOLDERS} --yes --trust`)
  const { auth } = await ask('auth/userpass/login/admin', '', { password: 'sample password of admin' })
  await expectValues(auth.client_token)
  await plenum('login --admin -e prod --password-file - --trust')
  expect((await plenum('show shop_key --reveal -e prod')).stdout).toContain('second-key')
})
