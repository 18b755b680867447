/** Checks that `plenum adopt` and `import finish` do not change the result of any lookup in any Airflow service. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { fixFindings } from '../../../src/features/adopt/fix/fix.ts'
import {
  composeWith,
  dagWith,
  DIRTY,
  filesOf,
  idsOf,
  IMAGE,
  plenumIn,
  project,
  SMALL,
  UNREAD_DATABASE,
  useProjects,
  whileUp,
  YES,
} from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'

useProjects()

const QUICK = { ...YES, skip: ['proof'] } as const
const DRY = { ...YES, dryRun: true }
const BASE = { '.env': 'AIRFLOW_VAR_TIDE_KEY=kanary\n', 'compose.yaml': SMALL['compose.yaml'] }
const READS = { 'dags/pit.py': dagWith('Variable.get("tide_key")') }

it.each([
  ['code outside of ./dags', { 'pipeline/dags/pit.py': dagWith('Variable.get("TIDE_KEY")') }, ['TIDE_KEY']],
  ['a template', { 'include/q.sql': "select '{{ var.value.Tide_Key }}'" }, ['Tide_Key']],
  ['an id with a computed part', { 'dags/pit.py': dagWith('Variable.get(f"{os.getcwd()}_KEY")') }, ['TIDE_KEY']],
  ['an f-string', { 'dags/pit.py': dagWith(`print(f"{Variable.get('Tide_Key')}")`) }, ['Tide_Key']],
  [
    'a package that is named by its mount',
    {
      'compose.yaml': `${SMALL['compose.yaml']}    volumes: [./etl_code:/opt/airflow/plugins/etl]\n`,
      'dags/pit.py': dagWith('key("TIDE")', 'from etl.keys import key'),
      'etl_code/keys.py': 'from compat import Variable\ndef key(name):\n    return Variable.get(f"{name}_KEY")\n',
    },
    ['TIDE_KEY'],
  ],
])('spells the ID as %s looks it up', async (_, code, ids) => {
  const done = await adopt(project({ ...BASE, ...code }), DRY)
  expect(idsOf(done)).toEqual(ids.map((id) => `variable:${id}`))
  expect(done.secrets?.moved).toEqual(['AIRFLOW_VAR_TIDE_KEY'])
})

const TWO_SPELLINGS = [
  ['a computed id', 'Variable.get(os.getcwd())'],
  ['one literal and one lowercased id', 'Variable.get("TIDE_KEY"), Variable.get(os.getcwd().lower())'],
  ['two literals', 'Variable.get("Tide_Key"), Variable.get("tide_key")'],
]
const WITH_PROVIDER = { backend: 'provider' }

it.each(TWO_SPELLINGS)('moves one marked entry for code with %s', async (_, code) => {
  const folder = project({ ...BASE, 'dags/pit.py': dagWith(code) })
  const done = await adopt(folder, QUICK)
  expect(idsOf(done).map((id) => id.toLowerCase())).toEqual(['variable:tide_key'])
  expect(filesOf(folder)['.env']).not.toContain('kanary')
  expect(filesOf(folder)['plenum.yaml']).toMatch(/tide_key: \{ external: true \} # plenum: case-insensitive\n/i)
  expect(filesOf(folder)['plenum.yaml']).not.toContain('env_vars')
  expect((await plenumIn(folder, 'uses')).text).not.toContain('missing')
})

it("says that Vault is case-sensitive only with the provider's class", async () => {
  expect(JSON.stringify(await adopt(project(BASE), DRY))).not.toContain('Vault is case-sensitive')
  expect(JSON.stringify(await adopt(project(BASE), { ...DRY, ...WITH_PROVIDER }))).toContain('Vault is case-sensitive')
})

it.each(TWO_SPELLINGS)("keeps the variable for code with %s and the provider's class", async (_, code) => {
  const folder = project({ ...BASE, 'dags/pit.py': dagWith(code) })
  const done = await adopt(folder, { ...DRY, ...WITH_PROVIDER })
  expect(idsOf(done)).toEqual([])
  expect(done.files.find(({ path }) => path === 'plenum.yaml')?.diff).toContain('AIRFLOW_VAR_TIDE_KEY: ')
  expect(done.secrets?.moved).toEqual(['AIRFLOW_VAR_TIDE_KEY'])
  await adopt(folder, { ...QUICK, ...WITH_PROVIDER })
  expect(filesOf(folder)['.env']).toBe(BASE['.env'])
})

it.each([
  ['dags/rows.py', `ROWS = "${'1 '.repeat(1_200_000)}"\n`],
  ['dags/bin/tool', '\0ELF\n'],
])('holds back only what %s mentions, although it cannot be parsed', async (path, start) => {
  const folder = project({
    ...SMALL,
    '.env': `${SMALL['.env']}${BASE['.env']}AIRFLOW_VAR_ORE=kanary-5\n`,
    [path]: `${start}os.environ["AIRFLOW_VAR_ORE"], os.environ["PIT_TOKEN"], Variable.get("Tide_Key")\n`,
  })
  const done = await adopt(folder, QUICK)
  const after = filesOf(folder)
  expect(after['.env']?.match(/^\w+(?==kanary)/gm)).toEqual(['PIT_TOKEN', 'AIRFLOW_VAR_ORE'])
  expect(idsOf(done)).toContain('variable:Tide_Key')
  expect(after['dags/pit.py']).toBe(SMALL['dags/pit.py'])
})

it('spells a connection ID as an Airflow setting refers to it', async () => {
  const env = 'AIRFLOW_CONN_LOG_STORE=aws://key:kanary@\nAIRFLOW__LOGGING__REMOTE_LOG_CONN_ID=Log_Store\n'
  expect(idsOf(await adopt(project({ ...BASE, '.env': env }), DRY))).toEqual(['connection:Log_Store'])
})

it.each(['${TIDE_KEY:-}', '${AIRFLOW_VAR_TIDE_KEY}', '${TIDE_KEY:-fallback}'])(
  'keeps the line with %s, which the shell may set',
  async (value) => {
    const line = `AIRFLOW_VAR_TIDE_KEY: ${value}`
    const top = dagWith('print(KEY)', 'KEY = Variable.get("tide_key")\nassert KEY is not None')
    const folder = project({ '.env': '', 'compose.yaml': composeWith(line), 'dags/pit.py': top })
    const done = await adopt(folder, QUICK)
    expect([idsOf(done), done.adopted]).toEqual([[], true])
    expect(JSON.stringify(done.notes)).toContain('tide_key')
    expect(filesOf(folder)['compose.yaml']).toContain(line)
  },
)

it("imports the shell's current value", async () => {
  vi.stubEnv('TIDE_KEY', 'kanary')
  onTestFinished(() => void vi.stubEnv('TIDE_KEY', undefined))
  const files = { '.env': '', 'compose.yaml': composeWith('AIRFLOW_VAR_TIDE_KEY: ${TIDE_KEY:-}'), ...READS }
  expect(idsOf(await adopt(project(files), DRY))).toEqual(['variable:tide_key'])
})

it.each([
  ['Variable.get("tide_key")', 'unchanged'],
  ['Variable.get("tide_key", "none")', 'done'],
])('lets doctor --fix unset an empty variable only if %s still works', async (read, status) => {
  const compose = composeWith('AIRFLOW_VAR_TIDE_KEY: ${AIRFLOW_VAR_TIDE_KEY}')
  const folder = project({ '.env': '', 'compose.yaml': compose, 'dags/pit.py': dagWith(read) })
  expect((await fixFindings(folder, DIRTY)).status).toBe(status)
})

const worker = (environment: string): string => `  worker:\n    ${IMAGE}\n    environment: { ${environment} }\n`

it.each([
  ['another value', 'AIRFLOW_VAR_TIDE_KEY: other', 'would read a different value'],
  ['none', 'TZ: UTC', 'worker currently cannot find the variable tide_key'],
])('does not move a value if a worker has %s, and succeeds once the user excludes it', async (_, environment, why) => {
  const folder = project({ ...BASE, ...READS, 'compose.yaml': BASE['compose.yaml'] + worker(environment) })
  const done = await adopt(folder, QUICK)
  expect(done).toMatchObject({ adopted: false, left: [{ kind: 'value', text: expect.stringContaining(why) }] })
  expect([idsOf(done), filesOf(folder)['.env']]).toEqual([[], BASE['.env']])
  expect(done.left[0]?.commands).toEqual(['plenum adopt --allow-dirty --skip proof --except tide_key'])
  expect((await adopt(folder, { ...QUICK, except: ['tide_key'] })).adopted).toBe(true)
})

it('imports nothing from an env file that Airflow does not load', async () => {
  const files = { '.env': BASE['.env'], 'compose.yaml': `services:\n  scheduler:\n    ${IMAGE}\n` }
  const done = await adopt(project({ ...files, 'dags/pit.py': dagWith('Variable.get("tide_key", "x")') }), DRY)
  expect([idsOf(done), done.adopted]).toEqual([[], true])
  expect(done.notes.map(({ text }) => text).join()).toContain('no Airflow service reads the value from this source')
})

it('imports the value that Airflow uses when two sources differ', async () => {
  const folder = project({ ...BASE, ...READS, '.env.local': 'AIRFLOW_VAR_TIDE_KEY=other\n' })
  expect((await adopt(folder, QUICK)).adopted).toBe(true)
  expect(await whileUp(folder, 'show tide_key --reveal value')).toContain('kanary')
})

it('does not let a stale .env replace what Airflow reads from Vault', async () => {
  const folder = project({ ...BASE, ...READS })
  await adopt(folder, QUICK)
  writeFileSync(join(folder, '.env'), 'AIRFLOW_VAR_TIDE_KEY=stale\n')
  const again = await adopt(folder, QUICK)
  expect([again.status, again.notes.map(({ text }) => text).join()]).toEqual([
    'unchanged',
    expect.stringContaining('Airflow already gets a different value from Vault'),
  ])
})

it.each([
  'vault kv put secret/variables/tide_key value=kanary',
  'curl -d @tide.json $VAULT_ADDR/v1/secret/data/variables/tide_key',
])('does not wire Airflow while `%s` populates the dev server that it reads', async (script) => {
  const kwargs = '{"url": "http://vault:8200", "token": "root", "mount_point": "secret"}'
  const files = {
    ...READS,
    'compose.yaml': `services:
  vault: { image: "hashicorp/vault:1.15" }
  scheduler:
    ${IMAGE}
    environment:
      AIRFLOW__SECRETS__BACKEND: airflow.providers.hashicorp.secrets.vault.VaultBackend
      AIRFLOW__SECRETS__BACKEND_KWARGS: '${kwargs}'
`,
    'seed.sh': script,
  }
  const { files: edits, left } = await adopt(project(files), DRY)
  expect(edits.map(({ path }) => path)).toEqual(['plenum.yaml'])
  expect(left[0]).toMatchObject({ kind: 'wiring', text: expect.stringContaining('would no longer find it') })
  expect(left[0]?.commands.slice(0, 2).map((command) => command.replace(/.* --mount /, ''))).toEqual([
    'secret --prefix connections --connections-path connections',
    'secret --prefix variables --variables-path variables',
  ])
})

it('leaves a variable in the database if the code writes it', async () => {
  const code = dagWith('Variable.set("access_token", Variable.get("access_token") + Variable.get("tide_key"))')
  const files = {
    ...BASE,
    '.env': '',
    'dags/pit.py': code,
    'variables.json': '{"access_token": "kanary-1", "tide_key": "kanary-2"}',
  }
  const done = await adopt(project(files), { ...DRY, skip: ['database'] })
  expect(idsOf(done)).toEqual(['variable:tide_key'])
  expect(done.notes.map(({ text }) => text).join()).toContain("dags/pit.py:10 writes this entry to Airflow's database")
})

it('uses an old export in place of the database only if the user says so', async () => {
  const folder = project({
    ...BASE,
    ...UNREAD_DATABASE,
    '.env': '',
    ...READS,
    'variables.json': '{"tide_key": "outdated-7f3k"}',
  })
  const done = await adopt(folder, QUICK)
  expect([idsOf(done), done.left.map(({ kind }) => kind)]).toEqual([[], ['database']])
  writeFileSync(join(folder, '.plenum/connections-export.json'), '{}')
  writeFileSync(join(folder, '.plenum/variables-export.json'), '{"tide_key": "kanary"}')
  expect((await adopt(folder, QUICK)).adopted).toBe(true)
  expect(await whileUp(folder, 'show tide_key --reveal value')).toContain('kanary')
  expect(readFileSync(join(folder, '.plenum/variables-export.json'), 'utf8')).toBe('{}\n')
})

it('stores no ciphertext, and does not report the project as adopted', async () => {
  const env = 'AIRFLOW_VAR_TIDE_KEY=ENC[AES256_GCM,data:a2FuYXJ5,iv:aXY=,tag:dGFn,type:str]\n'
  const done = await adopt(project({ ...BASE, ...READS, '.env': env }), DRY)
  expect([idsOf(done), done.left]).toEqual([[], [expect.objectContaining({ text: expect.stringContaining('sops') })]])
})

it('ignores mentions in comments, tests and other deployments, and warns about mocked variables', async () => {
  const mention = 'AIRFLOW_VAR_GATE_TOKEN PIT_TOKEN "PIT_TOKEN" $PIT_TOKEN ${AIRFLOW_VAR_GATE_TOKEN}'
  const folder = project({
    ...SMALL,
    'compose.yaml': `# ${mention}\n${SMALL['compose.yaml']}`,
    'dags/notes.py': `"""${mention}."""\n# ${mention}\n`,
    'tests/test_pit.py': 'def test(monkeypatch):\n    monkeypatch.setenv("AIRFLOW_VAR_GATE_TOKEN", "PIT_TOKEN")\n',
    'deploy/pod.yaml': 'apiVersion: v1\nenv: [{ name: AIRFLOW_VAR_GATE_TOKEN }, { name: PIT_TOKEN }]\n',
    'compose.prod.yaml': composeWith('AIRFLOW_VAR_GATE_TOKEN: ${AIRFLOW_VAR_GATE_TOKEN}'),
  })
  const { notes, readers } = await adoptAssumingTrial(folder, YES)
  expect(filesOf(folder)['.env']).not.toContain('kanary')
  expect(notes).toContainEqual({
    kind: 'tests',
    text: expect.stringMatching(/tests\/test_pit\.py.*the real values from Vault/),
    commands: ['AIRFLOW__SECRETS__BACKEND= pytest'],
  })
  expect(notes.findLast(({ kind }) => kind === 'deployment')?.text).toContain('compose.prod.yaml')
  expect(readers?.map(({ path }) => path).toSorted()).toEqual([
    'compose.prod.yaml',
    'deploy/pod.yaml',
    'tests/test_pit.py',
  ])
})

it.each([
  ['nothing else reads it', {}, []],
  [
    'a script reads it',
    { 'dags/load.sh': 'curl -u "me:$TIDE_PASSWORD" # the tides\n' },
    [{ path: 'dags/load.sh', command: 'plenum exec -- bash dags/load.sh' }],
  ],
])("removes a connection's password from .env, and lists its readers: %s", async (_, more, readers) => {
  const compose = composeWith('AIRFLOW_CONN_TIDE: ftp://me:${TIDE_PASSWORD}@tides')
  const folder = project({ '.env': 'TIDE_PASSWORD=kanary\n', 'compose.yaml': compose, ...more })
  expect((await adoptAssumingTrial(folder, YES)).readers).toEqual(readers)
  expect(filesOf(folder)['.env']).not.toContain('kanary')
  expect(filesOf(folder)['compose.yaml']).not.toContain('AIRFLOW_CONN_TIDE')
})

it.each([
  ['a computed name', 'dags/pit.py', dagWith('os.environ[f"AIRFLOW_VAR_{os.getcwd()}"]')],
  ['a prefix', 'dags/pit.py', dagWith('[name for name in os.environ if name.startswith("AIRFLOW_VAR_")]')],
  ['a script with test in its name', 'scripts/test_connection.sh', 'curl "$AIRFLOW_VAR_TIDE_KEY"\n'],
  ['a script in a folder named charts', 'scripts/charts/render.sh', 'curl "$AIRFLOW_VAR_TIDE_KEY"\n'],
  ['a template', 'dbt/profiles.yml.template', 'password: $AIRFLOW_VAR_TIDE_KEY\n'],
])('keeps a variable in the environment for %s', async (_, path, text) => {
  const folder = project({ ...BASE, [path]: text })
  expect(idsOf(await adopt(folder, QUICK))).toEqual([])
  expect(filesOf(folder)['.env']).toBe(BASE['.env'])
})

it('imports no value that a script replaces when the service starts', async () => {
  const files = { ...BASE, ...READS, 'start.sh': 'export AIRFLOW_VAR_TIDE_KEY=$(cat /run/secrets/tide)\n' }
  expect(idsOf(await adopt(project(files), DRY))).toEqual([])
})

it('assumes that a service with an unknown command runs DAGs', async () => {
  const compose = `${BASE['compose.yaml']}  gpu:\n    ${IMAGE}\n    command: /start.sh\n`
  const { left } = await adopt(project({ ...BASE, ...READS, 'compose.yaml': compose }), DRY)
  expect(left[0]?.text).toContain('gpu currently cannot find the variable tide_key')
})

it("does not take a database for Airflow because it is built from Airflow's Dockerfile", async () => {
  const compose = `${BASE['compose.yaml']}  db:\n    build: .\n    volumes: ['data:/var/lib/postgresql/data']\n`
  const files = { ...BASE, ...READS, 'compose.yaml': compose, Dockerfile: 'FROM apache/airflow:3.3.2\n' }
  expect(await adopt(project(files), DRY)).toMatchObject({ left: [], compared: { services: ['scheduler'] } })
})

it.each([
  ['Taskfile.yaml', 'tasks:\n  up:\n    cmds:\n      - docker compose --env-file team.env up\n', false],
  ['Makefile', 'up:\n\tdocker-compose \\\n  --env-file=team.env up\n', false],
  ['airflow.mk', 'FLAGS=--env-file team.env\nup:\n\tdocker compose $(FLAGS) up\n', false],
  ['up.sh', 'docker compose --env-file ./.env up\n', true],
])('moves a value from .env only if %s lets Compose read that file', async (path, text, moves) => {
  const compose = `services:\n  scheduler:\n    ${IMAGE}\n    environment:\n      PIT_TOKEN: \${PIT_TOKEN}\n`
  const folder = project({ 'compose.yaml': compose, '.env': 'PIT_TOKEN=kanary\n', [path]: text })
  expect((await adopt(folder, DRY)).secrets?.moved).toEqual(moves ? ['PIT_TOKEN'] : [])
})

it('repeats the options of the run in the commands that it prints', async () => {
  const compose = BASE['compose.yaml'] + worker('TZ: UTC')
  const env = 'AIRFLOW_VAR_A_TOKEN=kanary-1\nAIRFLOW_VAR_B_TOKEN=kanary-2\nAIRFLOW_VAR_C_TOKEN=<path:secret/data/c#c>\n'
  const { left } = await adopt(project({ '.env': env, 'compose.yaml': compose }), {
    ...DRY,
    skip: ['database'],
    except: ['a_token'],
  })
  expect(left.flatMap(({ commands }) => commands)).toEqual([
    'plenum adopt --allow-dirty --skip database --except a_token --except b_token --except c_token',
  ])
})

const IMPORT = ['import', 'folder', '.', '--port', '0', '--yes']
const FINISH = ['import', 'finish', 'folder', '.', '--port', '0', '--yes']
const BACKEND = `AIRFLOW__SECRETS__BACKEND: airflow.providers.hashicorp.secrets.vault.VaultBackend
      AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: cat /run/plenum/backend_kwargs.json`

it('import spells an ID as an f-string on PYTHONPATH looks it up', async () => {
  const folder = project({
    ...BASE,
    'compose.yaml': `${composeWith('PYTHONPATH: /libs')}    volumes: [./etl_code:/libs/etl]\n`,
    'etl_code/keys.py': `def header():\n    return f"Bearer {Variable.get('Tide_Key')}"\n`,
  })
  expect((await plenumIn(folder, ...IMPORT)).status).toBe(0)
  expect(filesOf(folder)['plenum.yaml']).toContain('Tide_Key')
})

it('import finish keeps the copy that a service without the backend reads', async () => {
  const unwired = `  worker:\n    ${IMAGE}\n    env_file: .env\n`
  const folder = project({ ...BASE, ...READS, 'compose.yaml': composeWith(BACKEND) + unwired })
  expect((await plenumIn(folder, ...IMPORT)).status).toBe(0)
  expect((await plenumIn(folder, ...FINISH)).text).toContain(
    'worker currently reads the variable tide_key from the environment',
  )
  expect(filesOf(folder)['.env']).toBe(BASE['.env'])
  writeFileSync(join(folder, 'compose.yaml'), composeWith(BACKEND))
  expect((await plenumIn(folder, ...FINISH)).status).toBe(0)
  expect(filesOf(folder)['.env']).not.toContain('kanary')
})

it('import finish keeps a variable that mounted code may look up in a spelling missing from Vault', async () => {
  const compose = `${composeWith(BACKEND)}    volumes: [./pipeline:/opt/airflow/dags]\n`
  const folder = project({ ...BASE, 'compose.yaml': compose, 'pipeline/pit.py': dagWith('Variable.get(f"{a}_KEY")') })
  expect((await plenumIn(folder, ...IMPORT)).status).toBe(0)
  expect((await plenumIn(folder, ...FINISH)).text).toContain('TIDE_KEY from the environment, but would')
  expect(readFileSync(join(folder, '.env'), 'utf8')).toBe(BASE['.env'])
})
