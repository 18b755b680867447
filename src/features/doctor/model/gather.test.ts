import { expect, it } from 'vitest'
import { gatherFacts } from './gather.ts'
import { groupFindings } from './groups.ts'
import { checkRules } from './rules/index.ts'

const gather = (files: Record<string, string>) =>
  gatherFacts({ paths: Object.keys(files), read: (path) => files[path], isShared: () => true })

it('finds entries that a script creates through wrapper functions', async () => {
  const facts = await gather({
    'scripts/seed.py': `
import os
from airflow.models import Connection, Variable
def env(name, default=None):
    return os.environ.get(name, default)
@provide_session
def save(conn_id, password=None, session=None):
    session.add(Connection(conn_id=conn_id, password=password))
def put(key, value):
    Variable.set(key, value)
if __name__ == "__main__":
    save(conn_id="kiln", password=env("KILN_PASSWORD"))
    save("glaze", "CANARY-1")
    save("clay", password=env("CLAY_PASSWORD", "CANARY-2"))
    save("sand", password="changeme")
    put("oven_token", "CANARY-3")
    put("row", "4")
    for one in [{"conn_id": "pit", "conn_type": "ftp", "password": "CANARY-4"}]:
        Connection(**one)
    Connection(conn_id="tide", uri="ftp://host")
`,
  })
  const ids = facts.definitions.map(({ store, id }) => (store === 'database' ? id : ''))
  expect(ids.sort()).toEqual(['clay', 'glaze', 'kiln', 'oven_token', 'pit', 'row', 'sand', 'tide'])
  const names = facts.dags.uses.filter(({ kind }) => kind === 'environment').map(({ id }) => id)
  expect(names).toEqual(['KILN_PASSWORD', 'CLAY_PASSWORD'])
  const findings = checkRules(facts)
  expect(findings.map(({ code, id }) => `${code} ${id}`).sort()).toEqual(
    ['clay', 'glaze', 'oven_token', 'pit'].map((id) => `connection-password-in-repository ${id}`),
  )
  expect(JSON.stringify([findings, facts.dags])).not.toContain('CANARY')
})

it('reports a connection as not defined anywhere only after the database was read', async () => {
  const facts = await gather({ 'plenum.yaml': 'projects: {}', 'dags/a.py': 'PostgresHook("kiln")' })
  const missing = (isDatabaseRead: boolean) => checkRules({ ...facts, isDatabaseRead }).find(({ id }) => id === 'kiln')
  expect(missing(false)?.message).toContain("not defined in any file (Airflow's database was not checked)")
  expect(missing(false)?.hint).toContain('--dsn')
  expect(missing(true)?.message).toContain('not defined anywhere')
})

it('reports each cause once', async () => {
  const compose = 'services: {a: {image: "apache/airflow:3.3.2", env_file: a.env}}'
  const facts = await gather({
    'compose.yml': compose,
    'compose.prod.yml': compose,
    'dags/a.py':
      'os.getenv("AIRFLOW_CONN_A"), os.getenv("AIRFLOW_CONN_B"), os.getenv("S3_ACCESS_KEY"), os.getenv("S3_SECRET_KEY")',
    'dags/b.py': 'def get(key):\n    return Variable.get(key)\nget("a"), get("b")',
    'dags/c.py': 'Variable.get(name)',
  })
  expect(groupFindings(checkRules(facts)).map(({ message }) => message)).toEqual([
    'the env_file a.env does not exist, but is required by a',
    'reads a, b every time the file is parsed (2 locations)',
    'Variable.get reads a variable every time the file is parsed',
    'code reads AIRFLOW_CONN_A, AIRFLOW_CONN_B directly from the environment; this will stop working when the values move to Vault (2 locations)',
    'os.getenv reads the secret S3_SECRET_KEY from the environment',
  ])
})

const service = (rest: string): string => `services:\n  scheduler: { image: "apache/airflow:3.3.2", ${rest} }\n`
const BUILT = service('build: .')

it.each<[string, Record<string, string>]>([
  ['a mount in dags', { 'compose.yaml': service('volumes: ["./code/v2:/opt/airflow/dags/etl:ro"]') }],
  ['a mount in plugins', { 'run/compose.yaml': service('volumes: ["${PWD}/../code/v2:/opt/airflow/plugins/etl"]') }],
  ['a mounted file', { 'compose.yaml': service('volumes: ["./code/v2/keys.py:/opt/airflow/dags/etl/keys.py"]') }],
  [
    'a mount in an override file',
    {
      'compose.yaml': service('command: scheduler'),
      'compose.dev.yaml': 'services:\n  scheduler: { volumes: ["./code/v2:/opt/airflow/plugins/etl"] }\n',
    },
  ],
  [
    'a mount on PYTHONPATH',
    { 'compose.yaml': service('volumes: ["./code/v2:/libs/etl"], environment: { PYTHONPATH: "/a:/libs" }') },
  ],
  [
    'a mount in a configured DAG folder',
    { 'compose.yaml': service('volumes: ["./code/v2:/x/etl"], environment: { AIRFLOW__CORE__DAGS_FOLDER: /x }') },
  ],
  ['a copy', { 'compose.yaml': BUILT, Dockerfile: 'FROM a\nCOPY --chown=a code/v2/ ${AIRFLOW_HOME}/dags/etl/\n' }],
  [
    "a copy on the image's PYTHONPATH",
    {
      'compose.yaml': BUILT,
      Dockerfile: 'FROM a\nWORKDIR /app\nCOPY code/v2 etl\nENV PYTHONPATH="$PYTHONPATH:/app"\n',
    },
  ],
])('follows a package that is named by %s', async (_, files) => {
  const { dags } = await gather({
    ...files,
    'dags/a.py': 'from etl.keys import KEY\nDAG("a")',
    'code/v2/keys.py': 'import os\nKEY = os.environ["TIDE_KEY"]',
  })
  expect(dags.uses).toMatchObject([{ id: 'TIDE_KEY', file: 'code/v2/keys.py', atParseTime: true, dags: ['a'] }])
})
