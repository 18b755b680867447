/** Which of production's logins an administrator's machine gets. The tests must run in order. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { launchServer, stopServers } from '../../support/plenum-server.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-stored-logins-'))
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
  const { address } = await launchServer(['--data=data', '--audit-folder=log', '--port=0'], { folder })
  const post = async (path: string, body: object, token = '') => {
    const init = { method: 'POST', body: JSON.stringify(body), headers: { 'x-vault-token': token } }
    return JSON.parse((await (await fetch(`${address}/v1/${path}`, init)).text()) || '{}')
  }
  put('password', 'a long planted password')
  put(
    'plenum.yaml',
    `version: 1
hub: port
airflow: { version: "3.3", provider: "4.8" }
environments: { prod: { vault: { address: "${address}" }, maintenance: { skip: [backup] } } }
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
  await plenum(HARDEN, 0, root)
  await plenum('apply --yes')
  expect(await plenum('people remove admin --yes', 1)).toContain('`plenum cluster harden --admin')
  await plenum(`${HARDEN} --admin second`)
  expect(await plenum(`${HARDEN} --dry-run --trust`)).not.toContain('secret ID')
  expect(await plenum('credentials')).not.toContain('secret-id')
})

it.for(['status', 'verify'])('gets advice from `%s` to invite the hosts', async (command) => {
  const text = await plenum(command, 1)
  expect(text).toContain('`plenum credentials invite -e prod --host NAME`')
  expect(text).toContain('`plenum credentials renew project-cranes -e prod`')
  expect(text).not.toMatch(/plenum up|project-tugs has no live/)
})

it('is not sent to `plenum up` after a revocation is lifted', async () => {
  await plenum('revoke ci --yes')
  expect(await plenum('revoke ci --lift --yes')).toContain('`plenum credentials renew ci -e prod`')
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

const stored = () =>
  files(/\/secret_id$/)
    .map((path) => path.split('/').at(-2) ?? '')
    .sort()
const lasting = async () =>
  JSON.parse(await plenum('credentials --json -q'))
    .credentials.filter(({ issuer }) => issuer)
    .map(({ name }) => name)
    .sort()

it('stores and issues no lasting login with `up`, `adopt`, `import` or `harden`, also without the maintenance service', async () => {
  const text = readFileSync(join(folder, 'plenum.yaml'), 'utf8')
  put('plenum.yaml', text.replace(', maintenance: { skip: [backup] }', ''))
  expect(await plenum('up --dry-run')).not.toMatch(/secret ID|airflow\.env/)
  const { verify, airflow } = JSON.parse(await plenum('up --yes --json -q'))
  expect(airflow.elsewhere).toEqual(['airflow'])
  expect(verify.ok).toBe(true)
  expect(JSON.stringify(verify)).not.toMatch(/untried|isSimulated/)
  put('more.env', 'AIRFLOW_VAR_OTHER_TOKEN=planted-other\n')
  await plenum('import env-file more.env --project cranes --yes')
  await plenum(HARDEN)
  mkdirSync(join(folder, 'dags'))
  put('dags/a.py', 'from airflow.sdk import Variable\nVariable.get("shift")\n')
  expect(await plenum('adopt --skip wiring --skip database --allow-dirty --yes')).toContain('roles and policies')
  expect([stored(), await lasting()]).toEqual([[], []])
  expect(await plenum('verify', 1)).toContain('role airflow has no live secret ID')
})

it("stores a named role's login, with that of its pages, and keeps only those until they are deleted", async () => {
  await plenum('credentials renew airflow --dry-run')
  expect(stored()).toEqual([])
  await plenum('credentials renew airflow')
  const own = '.plenum/credentials/prod'
  expect(files(/airflow\/(?:backend_kwargs.json|page_login.json|airflow.env)$/)).toHaveLength(3)
  await plenum('up --yes')
  expect([stored(), await lasting()]).toEqual([
    ['airflow', 'airflow-page'],
    ['airflow', 'airflow-page'],
  ])
  await plenum('credentials renew ci')

  // The copies on Airflow's host keep working, and the pipeline's login was never handed over.
  rmSync(join(folder, own), { recursive: true })
  await plenum(`credentials retire ci --machine ${hostname()} --yes`)
  await plenum('up --yes')
  expect([stored(), await lasting()]).toEqual([[], ['airflow', 'airflow-page']])
})

it("hands Airflow's login to a managed service, and stores no other that reads a value", async () => {
  const text = readFileSync(join(folder, 'plenum.yaml'), 'utf8').replace('"4.8"', '"4.8", backend: wheel')
  put('plenum.yaml', text.replace(/address: "[^"]+"/, '$&, airflow_address: "https://vault.example.com:8200"'))
  expect(await plenum('airflow config astro --dry-run')).toContain('issue a secret ID')
  expect(stored()).toEqual([])
  await plenum('airflow config astro')
  expect(stored()).toEqual(['airflow', 'airflow-page'])
  const read = (name: string) => readFileSync(join(folder, '.plenum/credentials/prod/airflow', name), 'utf8')
  expect(read('astro/variables.env')).toContain(read('secret_id'))
})
