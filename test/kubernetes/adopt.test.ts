/** Tests `plenum adopt` on Helm chart values, against a real Vault. guide.test.ts installs the result in a cluster. */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { runPlenum } from '../support/plenum.helper.ts'
import { dag, env, HEAD, hubOf, useRepositories } from './repository.helper.ts'

const { address, NEW, repository, token, work } = useRepositories()

it('edits the last file, leaves a shared one alone, and can be repeated and undone', async () => {
  const files = {
    'helm/values.yaml': `${HEAD}${env('base')}volumes: [{ name: scratch, emptyDir: {} }]\n`,
    'helm/values-prod.yaml': `# prod\nextraEnv: |\n  - name: AIRFLOW_VAR_OWN\n    value: made-up-7Hq2xP4m8Zt\n`,
    'helm/values-dev.yaml': 'executor: LocalExecutor\n',
    'helm/.env': 'AIRFLOW_VAR_LAPTOP=mine\n',
  }
  const { cwd, read, adopt } = repository('layers', files)
  const first = await adopt(...NEW, '--release', 'etl', '--all')
  expect(first).toMatchObject({ status: 0, said: expect.stringContaining('so that you can roll back') })
  expect(first.said).toContain(
    'install etl apache-airflow/airflow -n airflow -f helm/values.yaml -f helm/values-prod.yaml',
  )
  expect(read('helm/values.yaml')).toBe(files['helm/values.yaml'])
  expect(read('helm/values-prod.yaml')).toContain(files['helm/values-prod.yaml'])
  expect(parse(read('helm/values-prod.yaml')).volumes).toMatchObject([{ name: 'scratch' }, { name: 'plenum' }])
  expect(read('plenum.yaml')).toContain('etl-airflow-scheduler')
  expect(read('plenum.yaml')).not.toContain('laptop')
  expect(await adopt()).toMatchObject({ status: 0, said: expect.stringContaining('Nothing to change') })
  const wired = read('helm/values-prod.yaml')
  expect(read('plenum.yaml')).toContain('airflow_location: { kubernetes: { release: etl } }')
  expect(await adopt('--remove-old')).toMatchObject({ status: 1, said: expect.stringContaining('is a guess') })
  expect(read('helm/values-prod.yaml')).toBe(wired)
  const write = (text: string) => writeFileSync(join(cwd, 'helm/values-prod.yaml'), text)
  write(`${wired}airflowVersion: "2.11.2"\n`)
  expect(await adopt()).toMatchObject({
    status: 1,
    said: expect.stringContaining('the chart values specify Airflow 2.11.2'),
  })
  const edited = wired.replace('readOnly: true', 'readOnly: false')
  write(edited)
  expect(await adopt('--undo')).toMatchObject({ status: 1, said: expect.stringContaining('no files were restored') })
  expect(read('helm/values-prod.yaml')).toBe(edited)
  write(wired)
  expect((await adopt('--undo')).status).toBe(0)
  expect(read('helm/values-prod.yaml')).toBe(files['helm/values-prod.yaml'])
})

it('gives AppRole credentials to pods through Secrets, and shows no copied value', async () => {
  const workers = 'workers:\n  env:\n    - name: AWS_SECRET_ACCESS_KEY\n      value: made-up-7Hq2xP4m8Zt\n'
  const values = `${HEAD}${env('cranes_key')}${workers}`.replaceAll(/^(?=.)/gm, '  ')
  const { cwd, read, adopt } = repository('umbrella', {
    'chart/Chart.yaml': 'name: platform\n',
    'chart/values.yaml': `airflow:\n${values}`,
    'dags/cranes/a.py': dag('cranes_key'),
    'dags/ships/a.py': dag('cranes_key'),
  })
  const { status, said } = await adopt(...NEW, '--login', 'approle', '--teams', 'apart', '--all')
  expect(status, said).toBe(0)
  expect(read('plenum.yaml')).toContain('cranes_key: { external: true, share_with: [ships] }')
  expect(parse(read('chart/values.yaml')).airflow.workers.celery.sets[0].env[0].name).toBe('AWS_SECRET_ACCESS_KEY')
  const folders = [...said.matchAll(/create secret generic \S+ --from-file (\S+)/g)].map(([, folder]) =>
    join(cwd, folder),
  )
  expect(folders.map((folder) => readdirSync(folder))).toEqual(Array.from({ length: 3 }, () => ['backend_kwargs.json']))
  const kwargs = join(folders[0], 'backend_kwargs.json')
  expect(statSync(kwargs).mode & 0o077).toBe(0)
  expect(said + read('chart/values.yaml')).not.toContain(JSON.parse(readFileSync(kwargs, 'utf8')).secret_id)
})

it('excludes a team from the central pattern, and does not report success if a lookup would fail', async () => {
  const login = '{ kubernetes: { service_accounts: ["airflow-*"], namespaces: [airflow] } }'
  const vault = `{ address: "${address}", airflow_address: "http://vault:8200", airflow_auth: ${login} }`
  const { cwd, read, adopt } = repository('pattern', {
    'plenum.yaml': hubOf(
      'pattern',
      `teams: apart\nenvironments: { prod: { vault: ${vault} } }`,
      '{ cranes: { variables: { day: monday } } }',
    ),
    'values.yaml': HEAD.replace('Celery', 'Local'),
    'dags/cranes/a.py': 'from airflow.sdk import DAG, Variable\nwith DAG(Variable.get("day")): pass\n',
  })
  expect(await adopt()).toMatchObject({ status: 1, said: expect.stringContaining('teams cannot be isolated') })
  writeFileSync(join(cwd, 'values.yaml'), HEAD)
  expect(await adopt()).toMatchObject({ status: 1, said: expect.stringContaining('day (needed by the DAG processor') })
  expect(parse(read('values.yaml')).workers.celery.sets[0].serviceAccount.name).toBe('team-cranes')
})

it('keeps environments separate, and picks up a team that is added to the hub', async () => {
  const values = `${HEAD}${env('region')}workers: { env: [{ name: A, value: a }] }\n`
  const { cwd, read, adopt } = repository('growing', {
    'values.yaml': values,
    'dags/cranes/a.py': `${dag('region')}Variable.get("region")\n`,
    'dags/ships/a.py': dag('region'),
  })
  const write = (path: string, text: string) => writeFileSync(join(cwd, path), text)
  const flags = [...NEW, '--teams', 'apart', '--provider', '4.4', '--skip', 'database']
  expect((await adopt(...flags)).said).toContain(
    'region: shared with all teams because it is needed by the DAG processor (dags/cranes/a.py',
  )
  const wired = read('values.yaml')
  await adopt('--undo')
  expect((await adopt(...flags, '--namespace', 'other')).said).toContain('would lock those accounts out')
  await adopt(...flags)
  expect(read('values.yaml')).toBe(wired)
  expect((await adopt(...NEW, '-e', 'staging')).said).toContain('environment prod already uses this Vault')

  mkdirSync(join(cwd, 'dags/trucks'))
  write('dags/trucks/a.py', dag('trucks_key'))
  const secret = 'secret: [{ envName: AIRFLOW_CONN_SHIPS_API, secretName: c, secretKey: k }]\n'
  write(
    'values.yaml',
    `${wired.replace(env('region'), '')}${secret}extraEnv: |\n  - { name: AIRFLOW_VAR_TRUCKS_KEY, value: made-up-7Hq2xP4m8Zt }\n`,
  )
  const { status, said } = await adopt(...flags)
  expect(status).toBe(1)
  expect(said).toMatch(/Not in Vault: ships_api[^]*Pods would not find region/)
  expect(parse(read('values.yaml')).workers.celery.sets.at(-1)).toMatchObject({
    name: 'trucks',
    env: { 0: { name: 'A' } },
  })
  write('values.yaml', read('values.yaml').replace('value: a', 'value: b'))
  expect((await adopt()).said).toContain(
    "These environment variables are missing or different on the teams' workers: A",
  )
  // A later run that moves nothing must not make verify lenient again.
  expect(read('plenum.yaml')).toContain('old_values: kept')
  write('plenum.yaml', read('plenum.yaml').replace(/ +old_values.*\n/, ''))
  write('values.yaml', `${read('values.yaml')}flower: { enabled: true }\n`)
  await adopt()
  expect(read('plenum.yaml').match(/airflow-flower|old_values/g)).toEqual(['airflow-flower'])
})

it('fails while an option that the chart no longer sets has no value in Vault', async () => {
  const environments = `environments: { prod: { vault: { address: "${address}", airflow_address: "http://vault:8200" } } }`
  const hub = hubOf('keyless', environments, '{ keyless: { secrets: { key: { external: true } } } }')
  const { adopt } = repository('keyless', {
    'plenum.yaml': hub.replace('"4.8"', '"4.8", options: { core.fernet_key: keyless/key }'),
    'values.yaml': `${HEAD}enableBuiltInSecretEnvVars: { AIRFLOW__CORE__FERNET_KEY: false }\n`,
  })
  const refused = (command: string) => ({ status: 1, said: expect.stringContaining(command) })
  expect(await adopt('--login', 'kubernetes')).toMatchObject(refused('plenum add secret keyless/key --field value'))
  const body = JSON.stringify({ data: { key: 'made-up-7Hq2xP' } })
  await fetch(`${address}/v1/secret/data/projects/keyless/key`, {
    method: 'POST',
    headers: { 'x-vault-token': token },
    body,
  })
  expect(await adopt()).toMatchObject(refused('plenum set keyless/key value'))
})

it("does not point another environment's release at this Vault", async () => {
  const other = 'staging: { vault: { address: "https://127.0.0.1:1" } }'
  const environments = `environments: { prod: { vault: { address: "${address}" } }, ${other} }`
  const kwargs = '{"url":"https://127.0.0.1:1","kubernetes_jwt_path":"/var/run/plenum/token"}'
  const values = `${HEAD}${env('theirs')}config: { secrets: { backend_kwargs: '${kwargs}' } }\n`
  const { read, adopt } = repository('theirs', {
    'plenum.yaml': hubOf('theirs', environments, '{ theirs: {} }'),
    'values.yaml': values,
  })
  expect(await adopt()).toMatchObject({
    status: 1,
    said: expect.stringContaining('points to the Vault of environment staging'),
  })
  expect(read('values.yaml')).toBe(values)
})

it('prints the setup script if Vault lacks the auth method, and changes nothing', async () => {
  const login = '{ kubernetes: { mount: absent, service_accounts: ["airflow-*"], namespaces: [airflow] } }'
  const environments = `environments: { prod: { vault: { address: "${address}", airflow_auth: ${login} } } }`
  const values = HEAD + env('unready')
  const { read, adopt } = repository('unready', {
    'plenum.yaml': hubOf('unready', environments, '{ unready: {} }'),
    'values.yaml': values,
  })
  const said = expect.stringMatching(
    /^# Commands for the Vault administrator[^]*vault auth enable[^]*auth\/absent is not enabled/,
  )
  expect(await adopt()).toMatchObject({ status: 1, said })
  expect(read('plenum.yaml')).not.toContain('external')
  expect(read('values.yaml')).toBe(values)
})

it.for([
  [
    'another backend',
    `${HEAD}config: { secrets: { backend: own.Backend } }\n`,
    'config.secrets.backend configures another',
  ],
  [
    'a backend in a string',
    `${HEAD}extraEnv: |\n  - { name: AIRFLOW__SECRETS__BACKEND, value: x }\n`,
    'extraEnv configures another',
  ],
  [
    'a custom pod template',
    `${HEAD.replace('Celery', 'Kubernetes')}podTemplate: 'kind: Pod'\n`,
    'use a custom pod template',
  ],
  ['an old chart', `# helm install af a/airflow --version 1.8.0 -f values.yaml\n${HEAD}`, 'require 1.9.0'],
  ['another chart', 'executor: CeleryExecutor\nworker: { replicaCount: 1 }\n', 'plenum airflow config patch'],
  ['an unknown image', `${HEAD}defaultAirflowRepository: ours/etl\n`, '--provider VERSION'],
] as const)('leaves the values unchanged with %s', async ([name, head, message]) => {
  const folder = name.replaceAll(' ', '_')
  const values = head + env(folder)
  const { read, adopt } = repository(folder, { 'values.yaml': values, 'dags/a.py': dag(folder) })
  expect(await adopt(...NEW)).toMatchObject({ status: 1, said: expect.stringContaining(message) })
  expect(read('values.yaml')).toBe(values)
})

it('writes nothing if the options or the values file are invalid', async () => {
  const { cwd, adopt } = repository('wrong', { 'values.yaml': 'executor: CeleryExecutor\n', 'dags/a.py': dag('a') })
  expect(await adopt(...NEW)).toMatchObject({ status: 2, said: expect.stringContaining('--airflow-version') })
  expect((await adopt(...NEW, '--airflow-version', '3.3', '--release', 'a b')).status).toBe(2)
  expect((await adopt('--vault-address', 'https://me:7Hq2xP@127.0.0.1:1')).status).toBe(2)
  expect((await adopt(...NEW, '--airflow-version', '3.3', '--teams', 'apart')).said).toContain('at least two teams')
  writeFileSync(join(cwd, 'values.yaml'), `${HEAD}tag: {{ .Values.tag }}\n`)
  expect(await adopt(...NEW)).toMatchObject({
    status: 1,
    said: expect.stringContaining('is not a single YAML mapping'),
  })
  expect(readdirSync(cwd)).toEqual(['dags', 'values.yaml'])
})

it('fails for a Vault on loopback, and moves no value that differs between components', async () => {
  const scheduler = 'scheduler:\n  env: [{ name: AIRFLOW_VAR_TWICE, value: other }]\n'
  const { read, adopt } = repository('loopback', { 'values.yaml': HEAD + env('twice') + scheduler })
  const { status, said } = await adopt('--vault-address', address)
  expect(status).toBe(1)
  expect(said).toMatch(/Pods cannot reach[^]*Airflow would get a different value than it does now: twice/)
  expect(read('values.yaml')).toContain(env('twice'))
})

it('takes --except for values that only the cluster completes', async () => {
  const values = `${HEAD}${env('late')}  - { name: AIRFLOW_VAR_URL, value: "$(HOST)/bucket" }
  - { name: AIRFLOW_CONN_DWH, value: "postgres://db.{{ .Release.Namespace }}" }\n`
  const { adopt } = repository('late', { 'values.yaml': values })
  expect(await adopt(...NEW)).toMatchObject({ status: 1, said: expect.stringContaining('--except url --except dwh') })
  expect(await adopt('--except', 'url', '--except', 'dwh')).toMatchObject({ status: 0 })
})

it('warns in the undo of a newer value whose fields plenum.yaml declares', async () => {
  const { cwd, read, adopt } = repository('declared', { 'values.yaml': `${HEAD}${env('pier_token')}` })
  expect((await adopt(...NEW)).status).toBe(0)
  const hub = read('plenum.yaml').replace(/pier_token: \{ external: true \}.*/, 'pier_token: { env: PIER }')
  writeFileSync(join(cwd, 'plenum.yaml'), hub)
  const applied = await runPlenum(['apply', '-e', 'prod', '--yes', '--overwrite'], {
    cwd,
    env: { HOME: work, VAULT_TOKEN: token, PIER: 'made-up-new' },
  })
  expect(applied.status, applied.stderr).toBe(0)
  expect((await adopt('--undo')).said).toContain('Vault has a newer value for variable pier_token')
})
