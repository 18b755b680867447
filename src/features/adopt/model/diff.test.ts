import { expect, it } from 'vitest'
import { pythonParser } from '../../../sources/dags/parser.ts'
import { shownDiff } from './diff.ts'

const parse = await pythonParser()

const compose = (lines: string): string => `services:\n  web:\n    environment:\n${lines}      KEPT: x\n`
const LINES = ['QZ_7K4W=', 'qz_key: x', 'qz_word = y', '}', 'conn.qz']
const value = (indent: string, lines = LINES): string => lines.map((line) => `${indent}${line}`).join('\n')
const DEEP = ' '.repeat(8)
const PLAIN = ['QZ_7K4W=', 'QZ_8=', 'qz']

it.each([
  ['compose.yaml', 'a literal block', compose(`      A_KEY: |\n${value(DEEP)}\n`), compose('')],
  ['compose.yaml', 'a folded block', compose(`      A_KEY: >-\n\n${value(DEEP)}\n`), compose('')],
  ['compose.yaml', 'double quotes', compose(`      A_KEY: "qz\n${value(DEEP)}"\n`), compose('')],
  ['compose.yaml', 'single quotes', compose(`      A_KEY:\n        'QZ_1=\n${value(DEEP)}'\n`), compose('')],
  ['compose.yaml', 'no quotes', compose(`      A_KEY:\n${value(DEEP, PLAIN)}\n`), compose('')],
  ['compose.yaml', 'a list', `environment:\n  - A_KEY=qz\n${value(DEEP, PLAIN)}\n`, 'environment: []\n'],
  ['compose.yaml', 'CRLF', compose(`      A_KEY: |\n${value(DEEP)}\n`).replaceAll('\n', '\r\n'), compose('')],
  [
    'compose.yaml',
    'an edit inside',
    compose(`      A_KEY: |\n${DEEP}qz old\n`),
    compose(`      A_KEY: |\n${DEEP}qz\n`),
  ],
  [
    'values.yaml',
    'a chart',
    `env:\n  - name: A\n    value: |\n${value(DEEP)}\nargs:\n  - QZ_1=\n    qz\n`,
    'env: []\n',
  ],
  ['.env', 'double quotes', `A_KEY="qz\\"\n${value('')}"\n`, ''],
  ['envs/prod', 'single quotes', `export A_KEY='qz\n${value('')}'\n`, ''],
  ['.env', 'backticks', `A_KEY=\`qz\n${value('')}\`\n`, ''],
  ['.env', 'no quotes', `A_KEY=-----BEGIN KEY-----\n${value('')}\n-----END KEY-----\n`, ''],
  ['Dockerfile', 'backslashes', 'ENV A_KEY=qz\\\nQZ_7K4W=\\\nQZ_8=\n', ''],
  ['airflow.cfg', 'continuation lines', `[core]\na_key = qz\n${value('  ')}\n\n# c\n  QZ_8=\n`, '[core]\n'],
  ['dag.py', 'triple quotes', `key = """\n${value('')}\n"""\n`, 'key = get()\n'],
])('hides every line of a value in %s with %s', (path, _, before, after) => {
  const diff = shownDiff(path, before, after, ['qz_key'], parse)
  expect(diff).toMatch(/^-\s*…$/m)
  expect(diff).not.toMatch(/qz|^-\s*\}/im)
})

it('still shows the name of a multi-line value, and the lines after it', () => {
  const diff = (path: string, before: string): string[] => shownDiff(path, before, '', [], parse).split('\n').slice(3)
  expect(diff('.env', 'A_KEY="a\nb"\nB_KEY=c\n')).toEqual(['-A_KEY=…', '-…', '-B_KEY=…'])
  expect(diff('compose.yaml', 'A_KEY: |\n  a\nB_KEY: c\n')).toEqual(['-A_KEY: …', '-  …', '-B_KEY: …'])
  expect(diff('airflow.cfg', 'a_key = a\n  b\nb_key = c\n')).toEqual(['-a_key = …', '-  …', '-b_key = …'])
})
