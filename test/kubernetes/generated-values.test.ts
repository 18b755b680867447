/** What `plenum adopt` generates for a chart's pods. `npm run soak -- contract` runs the result in real pods. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { HEAD, hubOf, useRepositories } from './repository.helper.ts'

const { address, NEW, repository, token } = useRepositories()

const KEY = 'made-up-7Hq2xP4m8Zt'
const withKey = (value = KEY): string => `${HEAD}env:\n  - { name: TILL_API_KEY, value: ${value} }\n`
const LISTED = '{ main: { env_vars: { TILL_API_KEY: { external: true } } } }'
const laptopHub = (name: string, projects = LISTED): string =>
  hubOf(name, 'environments:\n  dev: { vault: embedded }', projects).replace('"4.8"', '"4.8", backend: plenum')
const filesIn = (text: string) => parse(parse(text).extraSecrets['plenum-files-prod'].stringData)
const PASSED = { status: 0, said: expect.any(String) }
const failed = (text: string) => ({ status: 1, said: expect.stringContaining(text) })

it("gives a laptop's hub to the pods, and says when the file is outdated", async () => {
  const { read, write, adopt, plenum } = repository('laptop', {
    'plenum.yaml': laptopHub('laptop'),
    'deploy/values.yaml': withKey(),
    'deploy/up.sh': 'helm upgrade airflow apache-airflow/airflow -n airflow -f "deploy/values.yaml" --wait\n',
  })
  const first = await adopt(...NEW, '--all')
  expect(first.status, first.said).toBe(0)
  expect(first.said).toContain('To allow edits, set `airflow_writes: all` under environments.prod')
  expect(read('plenum.yaml')).not.toContain('airflow_writes')
  expect(first.said).not.toMatch(/compose|plenum up|delete it|.{1000}/i)
  expect(read('deploy/up.sh')).toContain('-f "deploy/values.yaml" -f "deploy/values.plenum.yaml" --wait')
  const [own, generated] = [read('deploy/values.yaml'), read('deploy/values.plenum.yaml')]
  expect(Object.keys(parse(own))).toEqual(['airflowVersion', 'executor', 'env', 'volumes', 'volumeMounts'])
  expect(own).toContain(KEY)
  expect(generated).not.toMatch(/7Hq2xP|\{\{/)
  expect(parse(generated).config.secrets.backend).toBe('airflow.providers.hashicorp.secrets.vault.VaultBackend')
  expect(JSON.parse(filesIn(generated)['plugin.json']).view.vault.kubernetes_role).toBe('plenum-laptop-airflow-page')
  expect(filesIn(generated)['plenum.pth']).toContain('plenum_airflow.backend.VaultBackend')
  expect(await adopt()).toMatchObject({ status: 0, said: expect.stringContaining('Nothing to change') })
  expect((await plenum(['status'])).said).not.toContain('values.plenum.yaml')
  expect((await plenum(['doctor'])).said).not.toContain('values.plenum.yaml')

  expect((await plenum(['set', 'CHAT_TOKEN', '--yes'], KEY)).said).toContain("restart Airflow's pods")
  expect((await plenum(['status'])).said).not.toContain('values.plenum.yaml')
  write('plenum.yaml', read('plenum.yaml').replace('backend: plenum', '$&, ui_url: "https://plenum.example.com"'))
  expect((await plenum(['status'])).said).toContain('values.plenum.yaml is outdated')
  expect((await adopt()).status).toBe(0)
  expect(read('deploy/values.yaml')).toBe(own)
  expect((await plenum(['status'])).status).toBe(0)
})

it("turns on saving in Airflow's UI if the user says so in a terminal", async () => {
  const { read, asked } = repository('asking', { 'plenum.yaml': laptopHub('asking'), 'values.yaml': withKey() })
  const answers = { 'Allow edits to prod': 'y', 'Show the diff': 'n', 'Apply these changes': 'y' } as const
  const { status, said } = await asked(['adopt', '--trust', ...NEW], answers)
  expect(status, said).toBe(0)
  expect(read('plenum.yaml')).toContain('airflow_writes: all')
  expect(filesIn(read('values.plenum.yaml'))['plugin.json']).toContain('plenum-asking-airflow-writer')
})

it('stops if the pods would get another value for a listed key, or lose a key file', async () => {
  const { cwd, read, write, adopt, plenum } = repository('differing', {
    'plenum.yaml': laptopHub('differing', LISTED.replace('main', 'till')).replace(
      'dev: { vault: embedded }',
      `prod: { vault: { address: "${address}" } }`,
    ),
    'values.yaml': withKey(),
  })
  await plenum(['apply', '--yes'])
  expect(await plenum(['set', 'TILL_API_KEY', '--yes'], 'of-the-laptop')).toEqual(PASSED)
  const stopped = await adopt(...NEW)
  expect(stopped).toMatchObject(failed('Vault has other values for TILL_API_KEY'))
  expect([read('values.yaml'), existsSync(join(cwd, 'values.plenum.yaml'))]).toEqual([withKey(), false])
  expect((await adopt(...NEW, '--overwrite')).status).toBe(0)
  const stored = await fetch(`${address}/v1/secret/data/projects/till/env/TILL_API_KEY`, {
    headers: { 'x-vault-token': token },
  })
  expect((await stored.json()).data.data.value).toBe(KEY)

  write('plenum.yaml', read('plenum.yaml').replace('TILL_API_KEY:', 'KEY_FILE: { external: true, as: file }, $&'))
  expect(await adopt()).toMatchObject(failed('plenum set KEY_FILE -e prod'))
})

it("moves the settings to the generated file when a release changes from the provider's backend", async () => {
  const { read, adopt } = repository('earlier', {
    'plenum.yaml': hubOf('earlier', 'environments:\n  dev: { vault: embedded }', '{ kiosk: {} }'),
    'values.yaml': withKey(),
  })
  await adopt(...NEW, '--backend', 'provider')
  const old = read('values.yaml')
  expect(parse(old).config.secrets.backend_kwargs).toContain('kubernetes_role')
  expect(await adopt('--backend', 'plenum')).toEqual(PASSED)
  expect(parse(read('values.yaml')).config).toBeUndefined()
  expect(parse(read('values.plenum.yaml')).config.secrets).toEqual(parse(old).config.secrets)
  expect(read('plenum.yaml')).toMatch(/backend: plenum[^]*TILL_API_KEY/)
})

it('stops and names the wheel for a chart whose Secrets are all hooks', async () => {
  const { read, adopt } = repository('old-chart', {
    'values.yaml': withKey(),
    'up.sh': 'helm upgrade airflow apache-airflow/airflow --version 1.14.0 -f values.yaml\n',
  })
  expect(await adopt(...NEW)).toMatchObject({
    status: 1,
    said: expect.stringMatching(/the chart is older than 1\.15[^]*--backend wheel/),
  })
  expect(read('values.yaml')).toBe(withKey())
  expect((await adopt(...NEW, '--backend', 'wheel')).status).toBe(0)
  expect(read('values.yaml')).toContain('plenum_airflow.backend.VaultBackend')
  expect(read('plenum.yaml')).not.toMatch(/TILL_API_KEY|chart_values/)
})

it("leaves an isolated hub's key with all teams until one team lists it", async () => {
  const reading = (indent: string) =>
    `import os\nfrom airflow.sdk import dag, task\n@dag\ndef d():\n  @task\n  def t():\n${indent}os.environ["TILL_API_KEY"]\n  t()\nd()\n`
  const { read, write, adopt, plenum } = repository('isolated', {
    'values.yaml': withKey(),
    'dags/cranes/a.py': reading('    '),
    'dags/ships/a.py': 'from airflow.sdk import DAG\nDAG("b")\n',
  })
  expect((await adopt(...NEW, '--teams', 'apart')).said).toMatch(/TILL_API_KEY .*every team gets it/)
  expect(await plenum(['add', 'env', 'cranes/TILL_API_KEY', '--yes'], KEY)).toEqual(PASSED)
  expect((await adopt()).said).toMatch(/TILL_API_KEY .*a rollback needs it/)
  const { lists, teams } = JSON.parse(filesIn(read('values.plenum.yaml'))['env_vars.json'])
  const own = ['shared', 'team-cranes'].map((name) => `plenum/isolated/env-vars/${name}`)
  expect([lists, Object.values(teams)]).toMatchObject([undefined, [{ lists: own }]])
  write('dags/ships/a.py', reading('    '))
  expect((await adopt()).said).toContain('but only team cranes gets it from Vault')
})

it("lets only the API server's own account write", async () => {
  const { read, write, adopt, plenum } = repository('writing', { 'values.yaml': HEAD })
  await adopt(...NEW)
  const hub = read('plenum.yaml').replace('chart_values:', 'airflow_writes: true\n    $&')
  write('plenum.yaml', hub.replace(/service_accounts: .*/, 'service_accounts: ["airflow-*"]'))
  expect((await plenum(['plan'])).said).toContain("unless airflow_auth lists the API server's own service account")
  write('plenum.yaml', hub.replace('service_accounts: [', '$&"airflow-*", '))
  expect((await plenum(['apply', '--yes'])).status).toBe(0)
  const role = await fetch(`${address}/v1/auth/kubernetes/role/plenum-writing-airflow-writer`, {
    headers: { 'x-vault-token': token },
  })
  expect((await role.json()).data).toMatchObject({
    bound_service_account_names: ['airflow-api-server'],
    bound_service_account_namespaces: ['airflow'],
  })
  expect((await adopt()).status).toBe(0)
  expect(filesIn(read('values.plenum.yaml'))['plugin.json']).toContain(
    '"kubernetes_role":"plenum-writing-airflow-writer"',
  )
  write('values.yaml', `${read('values.yaml')}workers: { serviceAccount: { name: airflow-api-server } }\n`)
  expect(await adopt()).toMatchObject(failed('a service account that only apiServer uses'))
})

it("keeps choosing the chart beside the laptop's compose project, and says nothing about the laptop's files", async () => {
  const { adopt, plenum } = repository('beside', {
    'plenum.yaml': laptopHub('beside'),
    'compose.yaml':
      'services:\n  scheduler:\n    image: apache/airflow:3.3.2\n    command: scheduler\n    env_file: .env\n',
    '.env': `LAPTOP_API_KEY=${KEY}-of-the-laptop\n`,
    'deploy/values.yaml': withKey(),
  })
  const first = await adopt(...NEW)
  expect(first.status, first.said).toBe(0)
  expect(first.said).not.toMatch(/LAPTOP_API_KEY|Remains in/)
  expect(await adopt()).toMatchObject({ status: 0, said: expect.stringContaining('Nothing to change') })
  await plenum(['set', 'CHAT_TOKEN', '--yes'], KEY)
  expect((await plenum(['status'])).said).not.toMatch(/plenum up|containers/)
  expect((await adopt('--undo')).said).toContain('Upgrade the release now')
})
