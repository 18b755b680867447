import { describe, expect, it } from 'vitest'
import { readDagCode } from './read.ts'

const read = (files: Record<string, string>) =>
  readDagCode(Object.entries(files).map(([path, text]) => ({ path, text })))
const usesIn = async (text: string, path = 'dags/a.py') =>
  (await read({ [path]: text })).uses.map(({ kind, id }) => `${kind} ${id}`).join(', ')

describe('finding the entries that code uses', () => {
  it.each([
    ['Variable.get(key="a")', 'variable a'],
    ['P = "feed_"\nVariable.keys(prefix=P)\nVariable.keys()', 'variable feed_*, variable *'],
    ['from airflow.models import Variable\nsession.query(Variable.key)', 'variable *'],
    ['from pulp import Variable\nsession.query(Variable)', ''],
    ['session.execute(text("select key from public.variable"))', 'variable *'],
    ['hook.run("SELECT * FROM variable_costs", conn)', ''],
    [
      'BashOperator(bash_command="airflow variables set a 1 && airflow connections add $ID")',
      'variable a, connection *',
    ],
    ['raise ValueError("first run airflow variables set a VALUE")', ''],
    ['async def f():\n    await Variable.aset("a", await Variable.aget("b"))', 'variable a, variable b'],
    ['async def f():\n    await BaseHook.aget_hook("a")', 'connection a'],
    ['P = "sea"\nVariable.get(f"{P}_{x}_key")', 'variable sea_*_key'],
    ['Variable.get("%s_key" % x)', 'variable *_key'],
    ['K = "a"\nVariable.get(K)\nK = "b"\nVariable.get(K)', 'variable a, variable b'],
    ['def get(k):\n    return Variable.get(k)\nget("a")', 'variable *, variable a'],
    [
      'def a(k, d=None):\n    return os.environ.get(k, d)\ndef b(k):\n    return a(k)\nb("A")',
      'environment *, environment A',
    ],
    ['def c(conn_id):\n    return BaseHook.get_connection(conn_id)\nc(conn_id="a")', 'connection *, connection a'],
    [
      'class A(BaseOperator):\n    conn_id: str = "a"\n    def __init__(self, db_conn_id: str = "b"):\n        pass',
      'connection a, connection b',
    ],
    ['def f(**c):\n    c["var"]["value"].get("a")', 'variable a'],
    [
      `x = "{{ var.json.a.b }} {{ var.value.get('b-c', 1) }} {{ conn['d'].host }}"`,
      'variable a, variable b-c, connection d',
    ],
    ['"""{{ var.value.a }}"""\n# Variable.get("b")', ''],
    [`x = f"{Variable.get('A')} {os.environ["B"]:>{Variable.get('C')}}"`, 'variable A, environment B, variable C'],
    [`def f():\n    f"{Variable.get('A')}"`, 'variable A'],
    ['x = f"{{{{ var.value.A }}}} {y} {{{{ conn.B.host }}}}"', 'variable A, connection B'],
    ['K = "Sea"\nx = f"{{{{ var.value.{K}_key }}}}"', 'variable Sea_key'],
    [`x = f"{{{{ var.value.{c.k}_a }}}} {{{{ conn['{c['k']}_b'].host }}}}"`, 'variable *_a, connection *_b'],
    [`x = f"{{{{ g({{'n': {n}}}) ~ var.value.A }}}}"`, 'variable A'],
    ['DAG("a", default_args={"ssh_conn_id": "a"})', 'connection a'],
    ['Op.partial(check_conn_id=True).expand(conn_id=["a", "b"])', 'connection a, connection b'],
    ['class A(BaseHook):\n    default_conn_name = "a"', 'connection a'],
    ['ObjectStoragePath("s3://a@bucket/")', 'connection a'],
    ['S3Hook(), S3Hook(aws_conn_id=None)', 'connection aws_default'],
    ['class S(BaseSettings):\n    model_config = dict(env_prefix="a_")\n    b: str', 'environment A_B'],
  ])('%j', async (text, uses) => {
    expect(await usesIn(text)).toBe(uses)
  })

  it('reads templates and YAML DAGs', async () => {
    expect(await usesIn("select '{{ var.value.a }}'", 'include/a.sql')).toBe('variable a')
    const text =
      'sea:\n  tasks:\n    one:\n      operator: a.B # {{ conn.no }}\n      conn_id: a\n      sql: "{{ var.value.b }} $ROW"'
    expect((await read({ 'sea.yml': text })).uses).toMatchObject([
      { id: 'a', line: 5, dags: ['sea'] },
      { id: 'b' },
      { id: 'ROW' },
    ])
  })

  it('attributes a module to the DAGs that import it, and counts lines and columns as editors do', async () => {
    const { uses } = await read({
      'a.py': 'import lib\n@dag\ndef sea():\n    pass',
      'lib.py': '# é\r\n"🌊"; Variable.get("a")',
    })
    expect(uses).toMatchObject([{ file: 'lib.py', line: 2, column: 7, dags: ['sea'], atParseTime: true }])
  })

  it.each(['from shop.config import A', 'import config'])('finds a module anywhere in a monorepo: %s', async (line) => {
    const { uses } = await read({
      'airflow/dags/a.py': `${line}\nDAG("a")`,
      'libs/shop/config.py': 'from airflow.models import Variable\nA = Variable.get("a")',
      'web/config.py': 'import os\nos.environ["B"]',
    })
    expect(uses).toMatchObject([{ id: 'a', atParseTime: true, dags: ['a'] }])
  })

  it('finds a read made through an imported wrapper', async () => {
    const { uses } = await read({
      'dags/a.py': 'from lib import setting\nROW = setting("row")\nDAG("a")',
      'dags/lib.py': 'def setting(key):\n    return Variable.get(key)',
    })
    expect(uses[0]).toMatchObject({ id: 'row', by: 'setting', into: 'ROW', isWrapped: true, atParseTime: true })
  })

  it('follows imports in a project so large that files are skipped', async () => {
    const plain = Object.fromEntries(Array.from({ length: 600 }, (_, n) => [`dags/p${n}.py`, 'x = 1']))
    const { uses } = await read({
      ...plain,
      'dags/a.py': 'from b import f\nf()',
      'b.py': 'def f():\n    Variable.get("a")',
    })
    expect(uses).toMatchObject([{ id: 'a', atParseTime: true }])
  })
})

describe('code that is mounted under another name', () => {
  const files = Object.entries({
    'dags/a.py': 'from etl.keys import setting\nsetting("Tide_Key")\nDAG("a")',
    'etl/keys.py': 'Variable.get("not_mounted")',
    'etl_code/keys.py': 'def setting(key):\n    return Variable.get(key)\ndef later():\n    os.environ["PIN"]',
    'etl_code/run.sh': 'echo {{ var.value.row }}',
  }).map(([path, text]) => ({ path, text }))

  it.each(['dags', 'plugins', 'path'] as const)('is followed in %s', async (root) => {
    const { uses } = await readDagCode(files, { mounts: [{ source: 'etl_code', root, target: 'etl' }] })
    expect(uses.map(({ id, atParseTime }) => `${id} ${atParseTime}`)).toEqual([
      'Tide_Key true',
      '* true',
      'PIN false',
      ...(root === 'path' ? [] : ['row false']),
    ])
  })
})

describe('bad input', () => {
  it('reports a syntax error and reads the rest', async () => {
    expect(await read({ 'dags/a.py': 'Variable.get("a")\ndef f(:\n' })).toMatchObject({
      unparsed: [{ line: 2 }],
      uses: [{ id: 'a' }],
    })
  })

  it.each([
    ['circular imports', 'from b import *\nfrom b import x\nprint(x, y)'],
    ['recursion', 'def f(x):\n    return f(x) + f(x)\nprint(f(1))\nOp(conn_id=f(1))'],
    ['a class that is its own base', 'from b import B\nclass A(B):\n    pass\nA().f()'],
    ['deeply nested brackets', `x = ${'['.repeat(5000)}${']'.repeat(5000)}`],
    ['a long chain', `print(a${'.b()'.repeat(5000)})`],
    ['a string that grows exponentially', `x = "${'a'.repeat(300)}"\n${'x = x + x\n'.repeat(100)}Op(conn_id=x)`],
  ])('terminates on %s', async (_, text) => {
    const { uses } = await read({
      'dags/a.py': `${text}\nVariable.get("z")`,
      'dags/b.py': 'from a import *\nfrom a import x, A\nclass B(A):\n    pass',
    })
    expect(uses.map(({ id }) => id)).toEqual(['z'])
  })

  it('includes no values in the result', async () => {
    const facts = await read({
      'dags/a.py':
        'print(Variable.get("a_token", "CANARY"))\nos.environ["A"] = "CANARY"\nPostgresHook("x://u:CANARY@h")\nf(password="CANARY", b="{{ var.value.get(\'b\', \'CANARY\') }}")',
    })
    expect(facts.leaks).toHaveLength(1)
    expect(JSON.stringify(facts)).not.toContain('CANARY')
  })
})
