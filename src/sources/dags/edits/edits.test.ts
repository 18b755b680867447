/** Tests the exact result of each edit pattern, and each case in which an edit could change behaviour. */
import { describe, expect, it } from 'vitest'
import { type CodeEdits, editDagCode, type EditOptions } from './index.ts'
import { type Reason, REASONS } from './reasons.ts'

const HEAD = `import os
from airflow import DAG
from airflow.decorators import dag, task
from airflow.hooks.base import BaseHook
from airflow.models import Variable
from airflow.operators.bash import BashOperator
from airflow.operators.python import PythonOperator, PythonVirtualenvOperator
from airflow.providers.http.operators.http import HttpOperator
`
const OPTIONS: EditOptions = {
  airflow: 2,
  environment: new Set([
    'BINANCE_API_KEY',
    'BINANCE_API_SECRET',
    'PIT_TOKEN',
    'PIT_DEPTH',
    'PGPASSWORD',
    'AIRFLOW_VAR_PIN',
  ]),
  variables: new Set(['q_host', 'q_port', 'q_password']),
  holdJinja: new Set(['daily']),
}

const edit = (files: Record<string, string>, options: Partial<EditOptions> = {}): Promise<CodeEdits> =>
  editDagCode(
    Object.entries(files).map(([path, text]) => ({ path, text })),
    { ...OPTIONS, ...options },
  )
const inTask = (...lines: string[]): string => `@task\ndef run():\n${lines.map((line) => `    ${line}\n`).join('')}`
const bash = (rest: string): string => `with DAG("d"):\n    BashOperator(task_id="t", ${rest})\n`
const ROW = 'ROW = Variable.get("row")\n'
const CFG = 'CFG = Variable.get("cfg", deserialize_json=True)\n'
const CONN = 'c = BaseHook.get_connection("q")\n'
const TOKEN = 'post(os.environ["PIT_TOKEN"])'
const COPY = 'os.environ["AIRFLOW_CONN_HTTP_DEFAULT"] = os.environ["AIRFLOW_CONN_Q"]\n'
const KEYS = ["api_key = os.environ.get('BINANCE_API_KEY')", "api_secret = os.environ.get('BINANCE_API_SECRET')"]
const FIELDS = ['api_key = connection.password', "api_secret = connection.extra_dejson.get('api_secret')"]
const FETCH = "connection = BaseHook.get_connection('binance')"

describe('the API key and secret of an exchange', () => {
  it('become one connection with two fields', async () => {
    const { files, needs, left } = await edit({ 'dags/a.py': HEAD + inTask(...KEYS) })
    expect(files).toEqual([{ path: 'dags/a.py', text: HEAD + inTask(FETCH, ...FIELDS) }])
    expect(left).toEqual([])
    expect(needs).toEqual([
      {
        kind: 'connection',
        id: 'binance',
        connType: 'generic',
        files: ['dags/a.py'],
        fields: [
          { field: 'password', source: { from: 'environment', name: 'BINANCE_API_KEY' } },
          { field: 'extra.api_secret', source: { from: 'environment', name: 'BINANCE_API_SECRET' } },
        ],
      },
    ])
  })

  const client = (lines: string[]): string => `class Client:\n\tdef __init__(self):\n\t\t${lines.join('\n\t\t')}\n`
  const project = (use: string) => ({
    'dags/lib.py': `import os\n${client(KEYS)}`,
    'dags/a.py': `from airflow.sdk import dag, task\nfrom lib import Client as C\n${use}`,
  })

  it('become a connection in a class from another file that only tasks instantiate', async () => {
    const { files } = await edit(project(inTask('C().buy()')), { airflow: 3 })
    expect(files[0]?.text).toBe(
      `import os\nfrom airflow.sdk import Connection\n${client(["connection = Connection.get('binance')", ...FIELDS])}`,
    )
  })

  it('are not edited if that class is also instantiated at parse time or by a script', async () => {
    expect((await edit(project(`C()\n${inTask('C().buy()')}`))).files).toEqual([])
    expect(
      (await edit({ ...project(inTask('C().buy()')), 'scripts/x.py': 'import lib\nlib.Client()\n' })).files,
    ).toEqual([])
  })

  it('use the Airflow 2 import in a file that runs on both Airflow 2 and 3', async () => {
    const head = 'import os\nfrom airflow.decorators import dag, task\n'
    const { files } = await edit({ 'dags/a.py': head + inTask(...KEYS) }, { airflow: 3 })
    expect(files[0]?.text).toBe(`${head}from airflow.hooks.base import BaseHook\n${inTask(FETCH, ...FIELDS)}`)
  })

  it('become variables if the connection id is already in use', async () => {
    const taken = { connections: new Set(['binance']), variables: new Set<string>() }
    const { needs } = await edit({ 'dags/a.py': HEAD + inTask(...KEYS) }, { taken })
    expect(needs.map(({ id }) => id)).toEqual(['binance_api_key', 'binance_api_secret'])
  })
})

it.each([
  [
    'a key and a secret at module level',
    `${KEYS.join('\n')}\n${inTask('buy(api_key, api_secret)')}`,
    inTask(FETCH, ...FIELDS, 'buy(api_key, api_secret)'),
  ],
  [
    'connection fields in separate variables',
    inTask('connection = f(Variable.get("q_host"), Variable.get("q_port"), Variable.get("q_password"))'),
    inTask(
      'q_connection = BaseHook.get_connection("q")',
      'connection = f(q_connection.host, str(q_connection.port), q_connection.password)',
    ),
  ],
  [
    'connection fields that are read conditionally',
    inTask('x or f(Variable.get("q_host"), Variable.get("q_password"))'),
    inTask('x or f(BaseHook.get_connection("q").host, BaseHook.get_connection("q").password)'),
  ],
  ['a templated argument', bash('env={"🍎": Variable.get("row")}'), bash('env={"🍎": "{{ var.value.row }}"}')],
  ['a key with a dash', bash("env={'R': Variable.get('a-b')}"), bash(`env={'R': '{{ var.value["a-b"] }}'}`)],
  [
    'a default',
    bash('env={"R": Variable.get("a", default_var="b")}'),
    bash(`env={"R": "{{ var.value.get('a', 'b') }}"}`),
  ],
  [
    'a nested JSON field',
    CFG + bash('env={"B": CFG["b"]["items"]}'),
    bash(`env={"B": "{{ var.json.cfg.b['items'] }}"}`),
  ],
  [
    'an f-string',
    ROW + bash('bash_command=f"pick {ROW} {ROW}"'),
    bash('bash_command="pick {{ var.value.row }} {{ var.value.row }}"'),
  ],
  [
    'an f-string with other placeholders',
    ROW + bash('bash_command=f"pick {ROW} {n}"'),
    bash('bash_command=f"pick {{{{ var.value.row }}}} {n}"'),
  ],
  [
    'a name used in a task',
    `${ROW.trim()}  # why\n${inTask('"""Doc."""', '# posts', 'post(ROW)')}`,
    `# why\n${inTask('"""Doc."""', ROW.trim(), '# posts', 'post(ROW)')}`,
  ],
  ['a chain of assignments', inTask(`a = b = ${TOKEN}`), inTask('a = b = post(Variable.get("pit_token"))')],
  [
    'a custom operator',
    `class A(BashOperator):\n  def execute(self, context):\n    ${TOKEN}`,
    'class A(BashOperator):\n  def execute(self, context):\n    post(Variable.get("pit_token"))',
  ],
  ['a number', `N = int(Variable.get("n"))\n${inTask('post(N)')}`, inTask('N = int(Variable.get("n"))', 'post(N)')],
  [
    'a callable',
    `${ROW}def f():\n  post(ROW)\nPythonOperator(python_callable=f)`,
    `def f():\n  ${ROW}  post(ROW)\nPythonOperator(python_callable=f)`,
  ],
  [
    'a secret, but not an ordinary setting,',
    inTask('f(os.getenv("PIT_TOKEN"), os.getenv("PIT_DEPTH"))'),
    inTask('f(Variable.get("pit_token", None), os.getenv("PIT_DEPTH"))'),
  ],
  ['a variable in the environment', inTask('f(os.environ["AIRFLOW_VAR_PIN"])'), inTask('f(Variable.get("pin"))')],
  [
    'a replaced connection',
    `${COPY}with DAG("d"):\n    HttpOperator()\n`,
    'with DAG("d", default_args={"http_conn_id": "q"}):\n    HttpOperator()\n',
  ],
  [
    'a replaced connection beside other defaults',
    `${COPY}d = DAG("d", default_args={\n  "a": 1,  # one\n})\nHttpOperator(dag=d)\n`,
    'd = DAG("d", default_args={\n  "a": 1,  # one\n  "http_conn_id": "q",\n})\nHttpOperator(dag=d)\n',
  ],
  [
    'a connection',
    CONN + inTask('f(c.host)') + bash('env={"H": c.host}'),
    inTask(CONN.trim(), 'f(c.host)') + bash('env={"H": "{{ conn.q.host }}"}'),
  ],
  ['an unused connection', `\n${CONN}\n${bash('')}`, `\n${bash('')}`],
])('edits %s only once, with any line endings', async (_, before, after) => {
  for (const saved of [(text: string) => text, (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`]) {
    const { files, left } = await edit({ 'dags/a.py': saved(HEAD + before) })
    expect(left).toEqual([])
    expect(files[0]?.text).toBe(saved(HEAD + after))
    expect((await editDagCode(files, OPTIONS)).files).toEqual([])
  }
})

it.each([
  ['a value', inTask(TOKEN), 'PIT_TOKEN', REASONS.elsewhere],
  ['a constant and its module', ROW + inTask('post(ROW)'), 'pit\nROW', REASONS.exported],
])('does not edit %s that a file too large to parse mentions', async (_, code, words, why) => {
  const edited = (text: string) =>
    editDagCode(
      [
        { path: 'dags/pit.py', text: HEAD + code },
        { path: 'dags/large.py', text, isExcerpt: true },
      ],
      OPTIONS,
    )
  expect(await edited(words)).toMatchObject({ files: [], left: [{ why }] })
  expect((await edited('pit\npost')).left).toEqual([])
})

it('knows the importers of a package that is mounted under another name', async () => {
  const { files, left } = await edit(
    { 'etl_code/__init__.py': HEAD + ROW + inTask('post(ROW)'), 'dags/a.py': 'from etl import ROW\nDAG(ROW)\n' },
    { mounts: [{ source: 'etl_code', root: 'dags', target: 'etl' }] },
  )
  expect([files, left.map(({ why }) => why)]).toEqual([[], [REASONS.exported]])
})

it.each<[Reason, string, Record<string, string>?]>([
  ['shape', 'DAG("d", schedule=Variable.get("cron"))'],
  ['shape', `${ROW}if ROW == "a":\n    pass\n${inTask('post(ROW)')}`],
  ['shape', `${ROW}@task\ndef run(row=ROW):\n    pass`],
  ['shape', `class A:\n    ${ROW}`],
  ['shape', bash('env={Variable.get("row"): "a"}')],
  ['shape', bash('env={"R": Variable.get("row").strip()}')],
  ['operator', bash('pool=Variable.get("row")')],
  ['operator', 'OwnOperator(env={"R": Variable.get("row")})'],
  ['operator', `class BashOperator: pass\n${bash('env={"R": Variable.get("row")}')}`],
  ['operator', 't = BashOperator(env={"R": Variable.get("row")})\nprint(t.env)'],
  ['text', `${CFG}PythonOperator(op_args=[CFG["n"]])`],
  ['text', CFG + bash('env=CFG["env"]')],
  ['text', CFG + bash('env=(CFG["env"])')],
  ['text', `${CONN}PythonOperator(op_args=[c.port])`],
  ['text', 'N = int(Variable.get("n"))\nPythonOperator(op_args=[N])'],
  ['text', 'PythonOperator(op_args=[Variable.get("row", None)])'],
  ['text', ROW + bash('bash_command=f"pick {ROW!r}"')],
  ['rendered', bash('bash_command=Variable.get("script")')],
  ['rendered', ROW + bash('bash_command=f"my {ROW}/run.sh"')],
  ['rendered', ROW + bash('bash_command="echo {{ params." + ROW + " }}"')],
  ['rendered', bash('env={"R": Variable.get("daily")}')],
  ['jinja', 'with DAG("d", render_template_as_native_obj=True):\n    PythonOperator(op_args=[Variable.get("row")])'],
  ['form', bash('env={"R": Variable.get(f"{x}_row")}')],
  ['form', bash('env={"R": Variable.get("get")}')],
  ['form', ROW + inTask('from airflow.models import Variable', 'post(ROW)')],
  ['assigned', `${ROW}ROW += "a"\n${inTask('post(ROW)')}`],
  ['assigned', ROW + inTask('with f() as ROW:', '    post(ROW)')],
  ['assigned', `if x:\n    f()\n    ${ROW}${inTask('post(ROW)')}`],
  ['assigned', `f(); ${ROW}${inTask('post(ROW)')}`],
  ['exported', ROW + inTask('post(ROW)'), { 'dags/b.py': 'from a import ROW' }],
  ['exported', ROW + inTask('post(ROW)'), { 'dags/b.py': 'from a import *', 'dags/c.py': 'import b\nb.ROW' }],
  ['exported', ROW + inTask('post(ROW, globals()[name])')],
  ['unused', ROW],
  ['outside', `${ROW}@task.virtualenv\ndef run():\n    post(ROW)`],
  ['outside', `def f():\n    ${TOKEN}\nPythonVirtualenvOperator(python_callable=f)`],
  ['outside', `def f():\n    ${TOKEN}\nPythonOperator(python_callable=f)\nif __name__ == "__main__":\n    f()`],
  ['outside', inTask(TOKEN), { 'tests/test_a.py': 'from dags.a import run\nrun.function()' }],
  ['outside', inTask('def send(row):', `    ${TOKEN}`, 'rdd.foreach(send)')],
  ['shared', `${CFG}def f():\n    CFG["n"] += 1\n${inTask('f()', 'post(CFG)')}`],
  ['caught', inTask('try:', `    ${TOKEN}`, 'except KeyError:', '    pass')],
  ['written', ROW + inTask('Variable.set("row", "b")', 'post(ROW)')],
  ['child', inTask(TOKEN) + bash('bash_command="dig $PIT_TOKEN"')],
  ['child', inTask('post(os.environ["PGPASSWORD"])')],
  ['value', inTask('post(os.environ["OTHER_TOKEN"])')],
  ['taken', inTask(TOKEN, 'Variable.get("pit_token")')],
  ['elsewhere', inTask('if "PIT_TOKEN" in os.environ:', `    ${TOKEN}`)],
  ['replaced', `${COPY}with DAG("d"):\n    HttpOperator()\n    PythonOperator(python_callable=f)`],
  ['replaced', `${COPY}with DAG("d"):\n    HttpOperator(http_conn_id="other")`],
  ['syntax', `${ROW}${inTask('post(ROW)')}def (:`],
  ['generated', '', { 'dags/a.py': `# Generated by make.py\n${HEAD}${inTask(TOKEN)}` }],
])('does not edit a read, with the reason "%s": %j', async (reason, code, others = {}) => {
  const { files, needs, left } = await edit({ 'dags/a.py': HEAD + code, ...others })
  expect([...files, ...needs]).toEqual([])
  expect(left.map(({ why }) => why)).toEqual([REASONS[reason]])
})
