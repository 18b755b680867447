/** Tests `plenum adopt` and `import vault` on an Airflow that already reads a mount that it shares with a neighbour. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { BACKEND } from '../../../src/airflow/settings.ts'
import { hubNameOf } from '../../../src/features/import/index.ts'
import { dagWith, filesOf, IMAGE, project, useProjects, work } from '../../support/adopt.helper.ts'
import { type Between, startBetween } from '../../support/between.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { field, openTarget, type Target } from '../../support/target.helper.ts'

useProjects()

const INSIDE = 'https://vault.example.com:8200'
const ENTRIES = {
  'etl/conns/crm': { conn_uri: 'postgresql://ana:kanary-1@CRM.example.com/crm' },
  'etl/conns/api': { conn_type: 'http', host: 'api.example.com', port: '443', password: 'kanary-2' },
  'etl/conns/broken': { token: 'kanary-3' },
  'etl/vars/region': { value: 'eu' },
  'etl/vars/north/token': { value: 'kanary-4' },
}
const NEIGHBOURS = ['payroll/bank', 'projects/payroll/bank', 'airflow/variables/bank', 'variables/bank']

let vault: Target
let between: Between
let mounts = 0
const requests: string[] = []

beforeAll(async () => {
  vault = await openTarget()
  between = await startBetween(vault.address, ({ method, url }) => void requests.push(`${method} ${url}`))
})
afterAll(async () => {
  await between.close()
  await vault.close()
})

async function sharedMount(): Promise<string> {
  mounts += 1
  const mount = vault.unique(`company${mounts}`)
  await vault.request('POST', `sys/mounts/${mount}`, { body: { type: 'kv', options: { version: '2' } } })
  const all = [...Object.entries(ENTRIES), ...NEIGHBOURS.map((path) => [path, { value: 'kanary-5' }] as const)]
  // HashiCorp Vault needs a moment before a new mount accepts writes.
  for (const [path, data] of all)
    await expect
      .poll(async () => (await vault.request('POST', `${mount}/data/${path}`, { body: { data } })).status)
      .toBe(200)
  return mount
}

function kwargsOf(mount: string, more: object = {}): string {
  const login = { auth_type: 'userpass', username: 'airflow', password: 'kanary-6' }
  const folders = { mount_point: mount, connections_path: 'etl/conns', variables_path: 'etl/vars' }
  return JSON.stringify({ url: INSIDE, ...folders, ...login, ...more })
}

const OLD_VALUES = 'AIRFLOW_VAR_REGION=laptop\nAIRFLOW_VAR_GATE_TOKEN=kanary-7\n'
const variables = (kwargs: string): string =>
  `AIRFLOW__SECRETS__BACKEND=${BACKEND}\nAIRFLOW__SECRETS__BACKEND_KWARGS='${kwargs}'\n${OLD_VALUES}`
const LAYOUTS = {
  chart: (kwargs: string) => ({
    'values.yaml': `airflowVersion: "3.3.2"\nexecutor: KubernetesExecutor\nconfig:\n  secrets:\n    backend: ${BACKEND}\n    backend_kwargs: '${kwargs}'\n`,
  }),
  compose: (kwargs: string) => ({
    'compose.yaml': `services:\n  scheduler:\n    ${IMAGE}\n    env_file: .env\n`,
    '.env': variables(kwargs),
  }),
  'airflow.cfg': (kwargs: string) => ({
    'airflow.cfg': `[secrets]\nbackend = ${BACKEND}\nbackend_kwargs = ${kwargs}\n`,
    '.env': OLD_VALUES,
  }),
  pip: (kwargs: string) => ({ '.env': variables(kwargs) }),
}

function open(files: Record<string, string>) {
  const cwd = project({ ...files, 'dags/pit.py': dagWith('BaseHook.get_connection("crm"), Variable.get("region")') })
  const plenum = async (line: string, input?: string) => {
    const env = { HOME: work, VAULT_TOKEN: vault.token }
    const { status, stdout, stderr } = await runPlenum(line.split(' '), { cwd, env, input })
    expect(stdout + stderr).not.toContain('kanary')
    return { status, stdout, text: stdout + stderr }
  }
  const adopt = (more = '', backend = more.includes('--login') ? '' : ' --backend wheel') =>
    plenum(`adopt -e prod --vault-address ${between.address} --airflow-address ${INSIDE} --yes${backend}${more}`)
  const hub = () => parse(readFileSync(join(cwd, 'plenum.yaml'), 'utf8'))
  return { cwd, name: hubNameOf(basename(cwd)), plenum, adopt, hub }
}

/** Returns the requests that reached a neighbour's folders or the mount's root, or that changed one of Airflow's entries. */
function intrusions(mount: string): string[] {
  const inMount = requests.filter((line) => line.includes(` /v1/${mount}/`))
  expect(inMount).not.toEqual([])
  return inMount.filter(
    (line) => !/^(?:GET|LIST) \/v1\/[^/]+\/[^/]+\/etl\/(?:conns|vars)|^\w+ \/v1\/[^/]+\/[^/]+\/plenum/.test(line),
  )
}

it.each(Object.entries(LAYOUTS))('declares the entries of %s, and touches nothing else', async (_, layout) => {
  const mount = await sharedMount()
  const { cwd, name, plenum, adopt, hub } = open(layout(kwargsOf(mount)))
  const before = filesOf(cwd)
  const plain = await plenum('adopt --yes')
  expect(plain.text).toMatch(/adopt-reads-vault[^]*plenum adopt --vault-address URL -e prod/)
  expect(filesOf(cwd)).toEqual(before)

  const adopted = await adopt()
  expect(adopted.status, adopted.text).toBe(0)
  expect(adopted.text).toContain(`plenum-${name}-airflow`)
  expect(adopted.text).toContain('etl/conns/broken')
  expect(adopted.text).toContain('WHOLE Vault')
  expect(existsSync(join(cwd, '.plenum/credentials/prod'))).toBe(false)
  const after = filesOf(cwd)
  expect(after).toEqual({ ...before, 'plenum.yaml': expect.any(String) })
  const external = { external: true }
  expect(hub()).toMatchObject({
    vault: { mount, connections: 'etl/conns', variables: 'etl/vars' },
    environments: { prod: { vault: { airflow_auth: 'external' } } },
  })
  expect(hub().projects[name]).toEqual({
    connections: { api: external, crm: external },
    variables: { 'north/token': external, region: external },
  })
  expect((await vault.request('GET', `sys/policies/acl/plenum-${name}-airflow`)).status).toBe(200)
  expect((await vault.request('GET', `${mount}/data/plenum/${name}/catalog/${name}`)).status).toBe(200)
  expect((await plenum('plan -e prod')).text).toContain('no changes')
  expect(JSON.parse((await plenum('adopt -e prod --yes --json')).stdout)).toMatchObject({
    status: 'unchanged',
    adopted: true,
  })
  expect(filesOf(cwd)).toEqual(after)
  expect(intrusions(mount)).toEqual([])

  expect((await plenum('show crm -e prod')).text).toContain('crm.example.com')
  expect((await plenum('set region -e prod --yes', 'us')).status).toBe(0)
  expect(field(await vault.request('GET', `${mount}/data/etl/vars/region`), 'data', 'data')).toEqual({ value: 'us' })
  expect((await plenum('adopt --undo -e prod --yes')).status).toBe(0)
  expect(filesOf(cwd)).toEqual(before)
})

it.each([
  ['--wired', true],
  ['--login approle', false],
])("moves only what Vault lacks with %s, and keeps Vault's values", async (flag, keepsSettings) => {
  const mount = await sharedMount()
  const { cwd, plenum, adopt, hub } = open(LAYOUTS.compose(kwargsOf(mount)))
  await adopt()
  const { status, text } = await plenum(`adopt -e prod --yes ${flag}`)
  expect(status, text).toBe(0)
  expect(text).not.toMatch(/--kubectl|--airflow PYTHON/)
  expect(field(await vault.request('GET', `${mount}/data/etl/vars/gate_token`), 'data', 'data')).toEqual({
    value: 'kanary-7',
  })
  expect(intrusions(mount).filter((line) => !line.endsWith('/gate_token'))).toEqual([])
  expect(filesOf(cwd)['.env']?.includes('userpass')).toBe(keepsSettings)
  expect(hub().environments.prod.vault.airflow_auth).toBe(keepsSettings ? 'external' : undefined)
})

it('keeps the external login if `plenum run` could not start this Airflow with a new one', async () => {
  const { cwd, plenum, adopt } = open(LAYOUTS['airflow.cfg'](kwargsOf(await sharedMount())))
  await adopt()
  const before = filesOf(cwd)
  const { status, text } = await plenum('adopt -e prod --yes --login approle')
  expect([status, text, filesOf(cwd)]).toEqual([1, expect.stringContaining('is not on PATH'), before])
})

it('gives a kind that Airflow does not read an unused folder, and keeps it out of the move', async () => {
  const mount = await sharedMount()
  const { name, adopt, hub } = open(LAYOUTS.compose(kwargsOf(mount, { variables_path: null })))
  expect((await adopt()).text).toContain("--except 'variable:*'")
  expect(hub().vault.variables).toBe(`plenum-${name}/variables`)
  expect(Object.keys(hub().projects[name])).toEqual(['connections'])
  expect(intrusions(mount)).toEqual([])
})

it('refuses a hub with other folders', async () => {
  const mount = await sharedMount()
  const text = `version: 1\nhub: ${mount}\nairflow: { version: "3.3", provider: "4.8" }\nvault: { mount: ${mount} }\nprojects: { etl: {} }\n`
  const { cwd, adopt } = open({ ...LAYOUTS.compose(kwargsOf(mount)), 'plenum.yaml': text })
  expect(await adopt()).toMatchObject({ status: 1, text: expect.stringContaining('adopt-not-in-place') })
  expect(filesOf(cwd)['plenum.yaml']).toBe(text)
  expect(requests.filter((line) => line.includes(mount))).toEqual([])
})

it.each([
  ['its folders are empty', { connections_path: 'etl-/conns', variables_path: 'etl-/vars' }, () => undefined],
  [
    'its folder for projects is in use',
    {},
    (mount: string, name: string) =>
      vault.request('POST', `${mount}/data/plenum-${name}/projects/a/b`, { body: { data: { a: 'b' } } }),
  ],
  [
    'another hub has its name',
    {},
    (_: string, name: string) =>
      vault.request('PUT', `sys/policies/acl/plenum-${name}-airflow`, {
        body: { policy: `# managed by plenum: hub "${name}"\npath "other/*" { capabilities = ["read"] }` },
      }),
  ],
])('creates no hub if %s', async (_, more, prepare) => {
  const mount = await sharedMount()
  const { cwd, name, adopt } = open(LAYOUTS.compose(kwargsOf(mount, more)))
  await prepare(mount, name)
  expect(await adopt()).toMatchObject({ status: 1, text: expect.stringContaining('adopt-not-in-place') })
  expect(existsSync(join(cwd, 'plenum.yaml'))).toBe(false)
})

it('only declares an entry that `import vault` read from its own path', async () => {
  const mount = await sharedMount()
  const { plenum, adopt, hub, name } = open(LAYOUTS.compose(kwargsOf(mount)))
  await adopt(' --except crm')
  const tokenFile = join(work, 'token')
  writeFileSync(tokenFile, vault.token, { mode: 0o600 })
  const source = `--mount ${mount} --prefix etl/conns --connections-path etl/conns --except broken --project ${name}`
  for (const more of [
    '--overwrite',
    `--with-versions --from-address ${between.address} --from-token-file ${tokenFile}`,
  ]) {
    const { status, text } = await plenum(`import vault -e prod --yes ${source} ${more}`)
    expect(status, text).toBe(0)
  }
  expect(Object.keys(hub().projects[name].connections)).toEqual(['api', 'crm'])
  expect(intrusions(mount)).toEqual([])
})

it('stops and names the wheel, because Airflow keeps its own settings', async () => {
  const { cwd, adopt } = open(LAYOUTS.compose(kwargsOf(await sharedMount())))
  expect(await adopt('', '')).toMatchObject({ status: 1, text: expect.stringContaining('[airflow-needs-wheel]') })
  expect(existsSync(join(cwd, 'plenum.yaml'))).toBe(false)
})
