import { describe, expect, it } from 'vitest'
import { findDagSpellings } from './dag-spellings.ts'

/** Returns the spellings of `tide_table` in `texts`, which are pairs of path and content. */
function spellings(...texts: readonly (readonly [string, string])[]): string[] {
  const files = texts.map(([path, text]) => ({ path, text }))
  return [...(findDagSpellings(files, ['tide_table']).get('TIDE_TABLE')?.keys() ?? [])]
}

describe('findDagSpellings', () => {
  it.each([
    ['a variable', 'x.py', 'Variable.get("TIDE_TABLE")'],
    ['a variable with a default', 'x.py', "Variable.get('TIDE_TABLE', default=None)"],
    ['a connection', 'x.py', 'BaseHook.get_connection("TIDE_TABLE")'],
    ['an argument', 'x.py', 'PostgresHook(postgres_conn_id="TIDE_TABLE")'],
    ['a constant', 'x.py', 'KEY = "TIDE_TABLE"\nVariable.get(KEY)'],
    ['a template in Python', 'x.py', 'BashOperator(bash_command="echo {{ var.value.TIDE_TABLE }}")'],
    ['get in a template', 'x.py', `sql="{{ var.json.get('TIDE_TABLE', {}).rows }}"`],
    ['escaped quotes in a template', 'x.json', String.raw`{"sql": "{{ var.value[\"TIDE_TABLE\"] }}"}`],
    ['a template in an f-string’s escaped braces', 'x.py', 'f"{{{{ conn.TIDE_TABLE.host }}}}"'],
    ['a lookup in an f-string', 'x.py', `f"Bearer {Variable.get('TIDE_TABLE')}"`],
    ['an f-string that reuses its quotes', 'x.py', 'rf"\\{Variable.get("TIDE_TABLE"):>{width}}"'],
    ['a triple-quoted f-string', 'x.py', `f"""{{\n# {Variable.get("TIDE_TABLE")} {os.environ['tide_table']}"""`],
    ['an f-string without fields', 'x.py', 'Variable.get(f"TIDE_TABLE")'],
    ['a template statement', 'x.sql', '{% if var.value.TIDE_TABLE == "a" %} select 1 {% endif %}'],
    ['a SQL template', 'x.sql', "select '{{conn.TIDE_TABLE.host}}'"],
    ['YAML', 'x.yaml', 'load:\n  postgres_conn_id: TIDE_TABLE  # of the harbour\n'],
    ['a list in YAML', 'x.yml', 'connections:\n  - &first TIDE_TABLE\n'],
    ['a flow-style list', 'x.yml', 'connections: [other, TIDE_TABLE]'],
    ['quotes in YAML', 'x.yml', `conn_id: 'TIDE_TABLE'`],
    ['JSON', 'x.json', '{"conn_id":"TIDE_TABLE"}'],
    ['a dict key, if there is no other reference', 'x.py', 'for key in {"TIDE_TABLE": 1}: Variable.get(key)'],
    ['a YAML key, if there is no other reference', 'x.yaml', 'variables:\n  TIDE_TABLE:\n    default: 1'],
  ])('finds %s', (_, path, text) => {
    expect(spellings([path, text])).toEqual(['TIDE_TABLE'])
  })

  it.each([
    ['an identifier', 'x.py', 'TIDE_TABLE = 1\nprint(TIDE_TABLE)'],
    ['a comment', 'x.py', '# Variable.get("TIDE_TABLE")'],
    ['a YAML comment', 'x.yaml', 'a: b # TIDE_TABLE\n# TIDE_TABLE'],
    ['a triple-quoted string', 'x.py', '"""Reads "TIDE_TABLE" and more."""'],
    ['the name of the environment variable', 'x.py', 'os.environ["AIRFLOW_VAR_TIDE_TABLE"]'],
    [
      'the process environment',
      'x.py',
      'os.environ["TIDE_TABLE"], os.environ.get("TIDE_TABLE"), os.getenv("TIDE_TABLE")',
    ],
    ['part of a string', 'x.py', '"select * from TIDE_TABLE"'],
    ['a longer word', 'x.py', '"{{ var.value.TIDE_TABLE_2 }}"'],
    ['a SQL literal', 'x.sql', "select 'TIDE_TABLE'"],
  ])('ignores %s', (_, path, text) => {
    expect(spellings([path, text])).toEqual([])
  })

  it('finds every spelling, and the first file that uses it', () => {
    const files = [
      { path: 'a.py', text: 'tide_table = Variable.get("TIDE_TABLE")' },
      { path: 'b.py', text: 'Variable.get("tide_table"), Variable.get("TIDE_TABLE")' },
    ]
    expect(findDagSpellings(files, ['tide_table', 'other'])).toEqual(
      new Map([
        [
          'TIDE_TABLE',
          new Map([
            ['TIDE_TABLE', 'a.py'],
            ['tide_table', 'b.py'],
          ]),
        ],
      ]),
    )
  })

  it('ignores a mapping key if the id is looked up elsewhere', () => {
    expect(spellings(['x.py', 'env={"TIDE_TABLE": "{{ var.value.tide_table }}"}'])).toEqual(['tide_table'])
    expect(spellings(['x.yaml', 'env:\n  TIDE_TABLE: "{{ var.value.tide_table }}"'])).toEqual(['tide_table'])
  })

  it('finds nothing in long runs of unclosed quotes and braces', () => {
    for (const piece of ['{', '{{ ', '"', "'''", '"""a', '\\', '# ', ' ', '- ', 'var.value', 'environ["']) {
      for (const path of ['x.py', 'x.yaml']) expect(spellings([path, piece.repeat(200_000)])).toEqual([])
    }
  })
})
