/** Tests the exact result of each edit pattern, and each case in which an edit could change behaviour. */
import { describe, expect, it } from 'vitest'
import { type CodeEdits, editDagCode, type EditOptions } from './index.ts'

const HEAD = `import os
from airflow import DAG
from airflow.decorators import dag, task
from airflow.hooks.base import BaseHook
from airflow.models import Variable
from airflow.operators.bash import BashOperator
from airflow.operators.python import PythonOperator, PythonVirtualenvOperator
from airflow.providers.http.operators.http import HttpOperator
`

const edit = (files: Record<string, string>, options: EditOptions = {}): Promise<CodeEdits> =>
  editDagCode(
    Object.entries(files).map(([path, text]) => ({ path, text })),
    options,
  )
const inTask = (...lines: string[]): string => `@task\ndef run():\n${lines.map((line) => `    ${line}\n`).join('')}`
const bash = (rest: string): string => `with DAG("d"):\n    BashOperator(task_id="t", ${rest})\n`
const ROW = 'ROW = Variable.get("row")\n'
const CFG = 'CFG = Variable.get("cfg", deserialize_json=True)\n'
const CONN = 'c = BaseHook.get_connection("q")\n'
const COPY = 'os.environ["AIRFLOW_CONN_HTTP_DEFAULT"] = os.environ["AIRFLOW_CONN_Q"]\n'

it.each([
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
  [
    'a custom operator',
    `${ROW}class A(BashOperator):\n  def execute(self, context):\n    post(ROW)`,
    `class A(BashOperator):\n  def execute(self, context):\n    ${ROW}    post(ROW)`,
  ],
  ['a number', `N = int(Variable.get("n"))\n${inTask('post(N)')}`, inTask('N = int(Variable.get("n"))', 'post(N)')],
  [
    'a callable',
    `${ROW}def f():\n  post(ROW)\nPythonOperator(python_callable=f)`,
    `def f():\n  ${ROW}  post(ROW)\nPythonOperator(python_callable=f)`,
  ],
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
    const { files } = await edit({ 'dags/a.py': saved(HEAD + before) })
    expect(files[0]?.text).toBe(saved(HEAD + after))
    expect((await editDagCode(files)).files).toEqual([])
  }
})

it('leaves the reads that must stay, and names the others', async () => {
  const { files, names } = await edit(
    { 'dags/a.py': HEAD + ROW + CONN + inTask('post(ROW, c.host)') },
    { stays: ({ id }) => id === 'row' },
  )
  expect(files).toEqual([{ path: 'dags/a.py', text: HEAD + ROW + inTask(CONN.trim(), 'post(ROW, c.host)') }])
  expect(names).toEqual(['q'])
})

describe('a read for a class that another file uses', () => {
  const head = 'from airflow.sdk import Variable\n'
  const client = 'class Client:\n\tdef __init__(self):\n'
  const project = (use: string) => ({
    'dags/lib.py': `${head}${ROW}${client}\t\tpost(ROW)\n`,
    'dags/a.py': `from airflow.sdk import dag, task\nfrom lib import Client as C\n${use}`,
  })

  it('moves into the class if only tasks instantiate it', async () => {
    const { files } = await edit(project(inTask('C().buy()')))
    expect(files).toEqual([{ path: 'dags/lib.py', text: `${head}${client}\t\t${ROW}\t\tpost(ROW)\n` }])
  })

  it('is not edited if the class is also instantiated at parse time or by a script', async () => {
    expect((await edit(project(`C()\n${inTask('C().buy()')}`))).files).toEqual([])
    expect(
      (await edit({ ...project(inTask('C().buy()')), 'scripts/x.py': 'import lib\nlib.Client()\n' })).files,
    ).toEqual([])
  })
})

it('does not edit a constant if a file too large to parse mentions it and its module', async () => {
  const edited = (text: string) =>
    editDagCode([
      { path: 'dags/pit.py', text: HEAD + ROW + inTask('post(ROW)') },
      { path: 'dags/large.py', text, isExcerpt: true },
    ])
  expect((await edited('pit\nROW')).files).toEqual([])
  expect((await edited('pit\npost')).files).toHaveLength(1)
})

it('knows the importers of a package that is mounted under another name', async () => {
  const { files } = await edit(
    { 'etl_code/__init__.py': HEAD + ROW + inTask('post(ROW)'), 'dags/a.py': 'from etl import ROW\nDAG(ROW)\n' },
    { mounts: [{ source: 'etl_code', root: 'dags', target: 'etl' }] },
  )
  expect(files).toEqual([])
})

it.each<[string, string, Record<string, string>?]>([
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
  ['outside', `${ROW}def f():\n    post(ROW)\nPythonVirtualenvOperator(python_callable=f)`],
  ['outside', `${ROW}def f():\n    post(ROW)\nPythonOperator(python_callable=f)\nif __name__ == "__main__":\n    f()`],
  ['outside', ROW + inTask('post(ROW)'), { 'tests/test_a.py': 'from dags.a import run\nrun.function()' }],
  ['outside', `${ROW}def send(row):\n    post(ROW)\n${inTask('rdd.foreach(send)')}`],
  ['shared', `${CFG}def f():\n    CFG["n"] += 1\n${inTask('f()', 'post(CFG)')}`],
  ['caught', 'try:\n    BashOperator(env={"R": Variable.get("row")})\nexcept KeyError:\n    pass'],
  ['written', ROW + inTask('Variable.set("row", "b")', 'post(ROW)')],
  ['environment', `TOKEN = os.environ["PIT_TOKEN"]\n${inTask('post(TOKEN)')}`],
  ['already in a task', inTask('BashOperator(env={"R": Variable.get("row")})')],
  ['replaced', `${COPY}with DAG("d"):\n    HttpOperator()\n    PythonOperator(python_callable=f)`],
  ['replaced', `${COPY}with DAG("d"):\n    HttpOperator(http_conn_id="other")`],
  ['syntax', `${ROW}${inTask('post(ROW)')}def (:`],
  ['generated', '', { 'dags/a.py': `# Generated by make.py\n${HEAD}${ROW}${inTask('post(ROW)')}` }],
])('does not edit a read (%s): %j', async (_, code, others = {}) => {
  expect(await edit({ 'dags/a.py': HEAD + code, ...others })).toEqual({ files: [], names: [] })
})
