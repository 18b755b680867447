/** An administrator's machine that has only a session. The tests must run in order. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { freePort } from '../../ports.helper.ts'
import { launchServer, stopServers } from '../../support/plenum-server.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-session-only-'))
const HARDEN = 'cluster harden --password-file password --yes'
let root: string

const put = (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o600 })
const files = (pattern: RegExp) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((one) => pattern.test(one))

async function plenum(line: string, status = 0, token?: string): Promise<string> {
  const ran = await runPlenum(`${line} -e prod`.split(' '), { cwd: folder, env: { HOME: folder, VAULT_TOKEN: token } })
  expect(ran.status, ran.stdout + ran.stderr).toBe(status)
  return ran.stdout + ran.stderr
}

beforeAll(async () => {
  const listen = `127.0.0.1:${await freePort()}`
  const post = async (path: string, body: object, token = '') => {
    const init = { method: 'POST', body: JSON.stringify(body), headers: { 'x-vault-token': token } }
    return JSON.parse((await (await fetch(`http://${listen}/v1/${path}`, init)).text()) || '{}')
  }
  put('password', 'a long planted password')
  put(
    'server.hcl',
    `storage "file" { path = "${folder}/data" }
listener "tcp" {
  address     = "${listen}"
  tls_disable = true
}
audit_folders = ["${folder}/log"]
audit_reserve = 0
`,
  )
  put(
    'plenum.yaml',
    `version: 1
hub: port
airflow: { version: "3.3", provider: "4.8" }
environments: { prod: { vault: { address: "http://${listen}" }, maintenance: { skip: [backup] } } }
projects:
  cranes:
    variables:
      shift: night
    secrets: { radio: { code: { generate: {} } } }
  tugs:
    secrets: { mail: { key: { generate: {} } } }
    env_vars: { MAIL_KEY: { secret: mail, field: key } }
`,
  )
  await launchServer(['-config=server.hcl'], { folder })
  const keys = await post('sys/init', { secret_shares: 1, secret_threshold: 1 })
  root = keys.root_token
  await post('sys/unseal', { key: keys.keys_base64[0] })
  await post('sys/audit/file', { type: 'file', options: { file_path: `${folder}/log/audit.log` } }, root)
})
afterAll(async () => {
  await stopServers()
  rmSync(folder, { recursive: true })
})

it('hardens, applies and adds an administrator without issuing a secret ID', async () => {
  await plenum(`${HARDEN} --no-credentials`, 0, root)
  await plenum('apply --yes')
  expect(await plenum('people remove admin --yes', 1)).toContain('`plenum cluster harden --no-credentials --admin')
  await plenum(`${HARDEN} --no-credentials --admin second`)
  expect(await plenum(`${HARDEN} --no-credentials --dry-run`)).not.toContain('secret ID')
  expect(await plenum('credentials')).not.toContain('secret-id')
})

it.for(['status', 'verify'])('gets advice from `%s` to invite the hosts', async (command) => {
  const text = await plenum(command, 1)
  expect(text).toContain('`plenum credentials invite -e prod --host NAME`')
  expect(text).toContain('`plenum credentials renew project-cranes -e prod`')
  expect(text).not.toMatch(/plenum up|project-tugs has no live/)
})

it('is not sent to `plenum up` after a revocation is lifted', async () => {
  await plenum('revoke sync --yes')
  expect(await plenum('revoke sync --lift --yes')).toMatch(/run `plenum apply -e prod`.*credentials invite -e prod/)
})

it("imports, and reads back with Airflow's role, without storing a secret ID", async () => {
  put('old.env', 'AIRFLOW_VAR_API_TOKEN=planted-token\n')
  expect(await plenum('import env-file old.env --project cranes --yes')).toContain('identical to the source')
  await plenum('import finish env-file old.env --yes')
  expect(files(/secret_id/)).toEqual([])
  expect(await plenum('credentials')).not.toContain('never')
  const status = await plenum('status', 1)
  expect(status).toContain('role airflow has no live secret ID')
  expect(status).not.toContain('expires soon')
})

it('is told to log in when the session has expired', async () => {
  const [file = ''] = files(/sessions\/.*json$/)
  const saved = readFileSync(join(folder, file), 'utf8')
  put(file, JSON.stringify({ ...JSON.parse(saved), expiresAt: 1 }))
  for (const command of ['status', 'verify', 'apply'])
    expect(await plenum(command, 1)).toMatch(/`plenum login -e prod`.*--admin/)
  put(file, saved)
})

it('gets secret IDs from a plain `harden`, and then the usual advice', async () => {
  await plenum(HARDEN)
  expect(files(/airflow\/secret_id/)).toHaveLength(1)
  await plenum('revoke sync --yes')
  expect(await plenum('revoke sync --lift --yes')).toContain('run `plenum up -e prod`')
})
