/** `plenum doctor --fix`: what it edits, and what it leaves alone. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { fixFindings } from '../../../src/features/adopt/fix/fix.ts'
import { examine } from '../../../src/features/doctor/examine.ts'
import {
  commit,
  composeWith,
  DIRTY,
  EMPTY_KEY,
  filesOf,
  IMAGE,
  project,
  SMALL,
  useProjects,
  YES,
} from '../../support/adopt.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

useProjects()

const FAULTY = {
  'compose.yaml': `x-common: &common
  image: apache/airflow:2.11.2
  environment: &env
    AIRFLOW__CORE__FERNET_KEY: ''
    AIRFLOW__WEBSERVER__SECRET_KEY: \${SESSION_KEY:-kanary-house-lamp}
    AIRFLOW__WEBSERVER__EXPOSE_CONFIG: 'true'
    AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: postgresql://airflow:airflow@db/airflow
    AIRFLOW_VAR_ROW: \${AIRFLOW_VAR_ROW}
services:
  db:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: airflow }
    ports:
      - "5432:5432"
  web: *common
  scheduler:
    <<: *common
    environment:
      TZ: UTC
`,
  'dags/a.py':
    'from airflow.decorators import dag, task\nfrom airflow.models import Variable\nURL = Variable.get("pit_webhook")\n@task\ndef tell():\n    post(URL)\n',
}

const KEY = `${'kanary7'.repeat(6)}A=`
const MISSPELT = 'AIRFLOW__SECRETS__BACKENDS=airflow.providers.hashicorp.secrets.vault.VaultBackend\n'
const KWARGS = `AIRFLOW__SECRETS__BACKEND_KWARGS='{"url": "https://vault.example.com", "token_path": "/kanary"}'\n`
const HUB =
  'version: 1\nhub: own\nairflow: { version: "3.3", provider: "4.8" }\nprojects:\n  sea: {}\n  pit:\n    owner: pit\n'
const NEEDS_GLAZE = 'from airflow import DAG\nwith DAG("a"):\n    PostgresHook("glaze")\n'

it.each([
  [8, FAULTY],
  [
    3,
    {
      'requirements.txt': 'apache-airflow==2.11.2',
      'airflow.cfg':
        "[secrets]\nbackend = airflow.contrib.secrets.hashicorp_vault.VaultBackend\nbackend_kwargs = {\n  'url': 'https://vault.example.com', 'token_path': '/kanary', 'config_path': None,\n}\n",
    },
  ],
])('doctor --fix fixes %i kinds of findings', async (kinds, files) => {
  const folder = project(files)
  const codes = async (): Promise<Set<string>> => new Set((await examine({ folder })).findings.map(({ code }) => code))
  expect((await codes()).size).toBeGreaterThanOrEqual(kinds)
  await expect(fixFindings(folder, YES)).rejects.toMatchObject({ code: 'adopt-tree-dirty' })
  commit(folder)
  expect(JSON.stringify(await fixFindings(folder, YES))).not.toContain('kanary')
  expect([...(await codes())]).toEqual([])
  expect((await fixFindings(folder, YES)).status).toBe('unchanged')
})

it('lists the fixes, the baseline and the SARIF log in a dry run', async () => {
  const folder = project(FAULTY)
  const preview = (line: string) =>
    previewIn(folder, () => runPlenum(['doctor', '--no-tools', '--dry-run', ...line.split(' ')], { cwd: folder }))
  expect(await preview('--fix --allow-dirty --yes')).toContain('would write compose.yaml\n')
  expect(await preview('--write-baseline --sarif out.sarif')).toMatch(
    /^would write plenum-baseline.json with \d+ findings\nwould write the SARIF log out.sarif\n$/,
  )
})

it('stores a key in a .env that only its owner can read, and never in one that git tracks', async () => {
  const [fresh, tracked] = [project(FAULTY), project({ ...FAULTY, '.env': 'TZ=UTC\n' })]
  for (const folder of [fresh, tracked]) {
    commit(folder)
    await fixFindings(folder, YES)
  }
  expect(filesOf(fresh)['.env']).toMatch(/^SESSION_KEY=kanary-house-lamp\nAIRFLOW__CORE__FERNET_KEY=[\w-]{43}=\n$/)
  expect(statSync(join(fresh, '.env')).mode & 0o777).toBe(0o600)
  expect(filesOf(tracked)['.env']).toBe('TZ=UTC\n')
})

it('doctor --fix does not move a read whose finding a comment suppresses', async () => {
  const silenced = 'ROW = Variable.get("row")  # plenum: ignore dag-reads-variable-at-parse-time -- meant\n'
  const code = FAULTY['dags/a.py'].replace('@task', `${silenced}@task`).replace('(URL)', '(URL, ROW)')
  const folder = project({ 'dags/a.py': code })
  await fixFindings(folder, DIRTY)
  expect(filesOf(folder)['dags/a.py']).toContain(`import Variable\n${silenced}@task`)
})

it('hides numbers, dict keys and strings inside f-strings in the diff', async () => {
  const params = '[90417, 0x90417, 1.90417, {"kanary": f"{sign("kanary")}"}]'
  const code = `from airflow import DAG
from airflow.models import Variable
from airflow.operators.bash import BashOperator
with DAG("a"):
    BashOperator(task_id="a", bash_command="true", env={"R": Variable.get("row")}, params=${params})  # kanary
`
  const folder = project({ 'dags/a.py': code })
  const { files } = await fixFindings(folder, DIRTY)
  expect(files[0]?.diff).toContain('[…, …, …, {"…": f"{sign("…")}"}])  # …')
  expect(JSON.stringify(files)).not.toMatch(/kanary|90417/)
})

it('doctor --fix edits no file that is excluded', async () => {
  const folder = project({ 'dags/a.py': FAULTY['dags/a.py'], 'dags/b.py': FAULTY['dags/a.py'] })
  expect((await fixFindings(folder, { ...DIRTY, exclude: ['a.py'] })).files).toMatchObject([{ path: 'dags/b.py' }])
})

it('doctor --fix rewrites no file that git could not restore', async () => {
  const folder = project({ ...FAULTY, '.gitignore': 'dags\n' })
  commit(folder)
  await expect(fixFindings(folder, YES)).rejects.toThrow('cannot safely edit files that git does not track: dags/a.py')
})

it.each<[string, string, Record<string, string>]>([
  ['.env', 'SECRETS__BACKEND=airflow', { '.env': MISSPELT + KWARGS }],
  ['airflow.cfg', '\nbackend = own.Backend\n', { 'airflow.cfg': '[secrets]\nbackends = own.Backend\n' }],
  ['.env', "TIDE_PASSWORD='kanary$word'\n", { '.env': 'TIDE_PASSWORD=kanary$word\n' }],
  ['.env', "PIT_PASSWORD='kanary$word'\n", { '.env': 'PIT_PASSWORD="kanary$word"\n' }],
  [
    'compose.yaml',
    ':kanary$$word@',
    { 'compose.yaml': composeWith('AIRFLOW_CONN_TIDE: postgres://u:kanary$word@db/t') },
  ],
  [
    'plenum.yaml',
    'owner: pit\n    connections:\n      glaze:\n        external: true',
    { 'plenum.yaml': HUB, 'dags/pit/a.py': NEEDS_GLAZE },
  ],
])('doctor --fix edits %s to contain %j', async (path, text, files) => {
  const folder = project({ 'compose.yaml': SMALL['compose.yaml'], ...files })
  expect(JSON.stringify(await fixFindings(folder, DIRTY))).not.toContain('kanary')
  expect(filesOf(folder)[path]).toContain(text)
  expect((await fixFindings(folder, DIRTY)).status).toBe('unchanged')
})

it.each<[string, Record<string, string>]>([
  ['may fail to start', { '.env': MISSPELT + KWARGS.replace('"token_path": "/kanary"', '"auth_type": "approle"') }],
  ['may fail to start', { '.env': MISSPELT }],
  [
    'would override',
    { 'values.yaml': 'extraEnv: |\n  - { name: AIRFLOW__CORE__HIDE_SENSITIVE_VAR_CONN_FIELDS, value: "False" }\n' },
  ],
  ['already', { '.env': `${MISSPELT}AIRFLOW__SECRETS__BACKEND=own.Backend\n` }],
  ['intentional variable reference', { '.env': 'AIRFLOW_CONN_TIDE=postgres://u:$kanary@db/t\n' }],
  [
    'initialized with',
    {
      '.env': 'DB_PASSWORD=pa$kanary\n',
      'compose.yaml': `${SMALL['compose.yaml']}  db: { image: "postgres:16", env_file: .env }\n`,
    },
  ],
  ['which project', { 'plenum.yaml': HUB, 'dags/a.py': NEEDS_GLAZE }],
  [
    'would make plenum.yaml invalid',
    { 'plenum.yaml': `${HUB}    connections: { Glaze: { conn_type: http } }\n`, 'dags/pit.py': NEEDS_GLAZE },
  ],
  ['cannot confirm that', { 'prod/airflow.cfg': `[core]\nfernet_key = ${KEY}\n` }],
  [
    'sets a different',
    {
      'airflow.cfg': `[core]\nfernet_key = ${KEY}\n`,
      'compose.yaml': composeWith(`AIRFLOW__CORE__FERNET_KEY: \${AIRFLOW__CORE__FERNET_KEY:-${KEY.toUpperCase()}}`),
    },
  ],
  [
    'would stop Airflow 2 from loading connections',
    {
      'compose.yaml': EMPTY_KEY.replace(IMAGE, 'build: .'),
      'requirements.txt': 'apache-airflow==2.11.2\ncryptography\n',
    },
  ],
])('doctor --fix leaves a working Airflow alone, and reports "%s"', async (why, files) => {
  const show = vi.fn<typeof YES.show>()
  const { status } = await fixFindings(project({ 'compose.yaml': SMALL['compose.yaml'], ...files }), { ...DIRTY, show })
  expect([status, JSON.stringify(show.mock.calls)]).toEqual(['unchanged', expect.stringContaining(why)])
  expect(JSON.stringify(show.mock.calls)).not.toContain('kanary')
})
