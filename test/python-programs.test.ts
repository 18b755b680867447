/** Python belongs in `python/`, where ruff and mypy check it. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseAst } from 'rolldown/parseAst'
import { expect, it, onTestFinished } from 'vitest'
import { CONNECTION_FIELDS } from '../src/airflow/connection.ts'
import { pythonSource } from '../src/base/system/python-package.ts'
import { pythonLoader } from '../src/base/system/python-program.ts'
import { PROBE } from '../src/core/audit-log/record.ts'

const SRC = join(import.meta.dirname, '../src')
const MAX_LINES = 20
const PYTHON = /(?:^|['"`]) *(?:def \w+\(|from [\w.]+ import \w|import [\w.]+(?:, [\w.]+)*(?:$|['"`]))/m

/** Returns the source of each template and each array of strings. */
function stringsIn(node, text: string): string[] {
  if (typeof node !== 'object' || node === null) return []
  const isLines = node.elements?.every((one) => one?.type.endsWith('Literal'))
  if (node.type === 'TemplateLiteral' || isLines) return [text.slice(node.start + 1, node.end - 1).trim()]
  return Object.values(node).flatMap((one) => stringsIn(one, text))
}

function hasLongProgram(text: string): boolean {
  const strings = PYTHON.test(text) ? stringsIn(parseAst(text, { lang: 'ts' }), text) : []
  return strings.some((one) => PYTHON.test(one) && one.split('\n').length > MAX_LINES)
}

it('finds no Python program of over 20 lines in a string under src', () => {
  const sample = (lines: number) => `const program = \`\n${'import os\n'.repeat(lines)}\``
  expect([MAX_LINES, MAX_LINES + 1].map(sample).map(hasLongProgram)).toEqual([false, true])
  const files = readdirSync(SRC, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /(?<!\.(?:test|helper|case))\.ts$/.test(file),
  )
  expect(files.filter((file) => hasLongProgram(readFileSync(join(SRC, file), 'utf8')))).toEqual([])
})

it('gives the probe the same connection fields and audit mark as TypeScript', () => {
  expect(pythonSource('probe/digest.py')).toContain(`CONNECTION_FIELDS = ("${CONNECTION_FIELDS.join('", "')}")`)
  expect(pythonSource('probe/vault.py')).toContain(`PROBE = "${PROBE}"`)
})

it("neither uses nor hides a workload's plenum_airflow, and ignores the current folder", ({ skip }) => {
  if (spawnSync('python3', ['--version']).status !== 0) skip('needs python3')
  const cwd = mkdtempSync(join(tmpdir(), 'plenum-sent-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const own = join(cwd, 'site/plenum_airflow')
  mkdirSync(own, { recursive: true })
  writeFileSync(join(own, '__init__.py'), 'print("own")')
  for (const name of ['__future__.py', 'json.py']) writeFileSync(join(cwd, name), 'raise SystemExit(1)')
  const input = `${pythonLoader(['probe/main.py'])}import plenum_sent.probe.main; print("sent"); import plenum_airflow`
  const env = { PATH: process.env['PATH'], PYTHONPATH: join(cwd, 'site') }
  expect(execFileSync('python3', ['-'], { cwd, env, input, encoding: 'utf8' })).toBe('sent\nown\n')
  expect(readdirSync(own)).toEqual(['__init__.py'])
})

it('leaves a stamp in a Python without os.memfd_create, and hides it from the programs that it starts', ({ skip }) => {
  if (process.platform !== 'linux' || spawnSync('python3', ['--version']).status !== 0) skip('needs python3 on Linux')
  const input = `${pythonSource('stamp.py')}
vars(os).pop("memfd_create", None)
leave_stamp("plenum_options", "module.py", {"key": "value"})
print(os.readlink("/proc/self/fd/3"), os.get_inheritable(3), list(json.load(open("/proc/self/fd/3"))["digests"]))`
  const printed = execFileSync('python3', ['-I', '-'], { input, encoding: 'utf8' })
  expect(printed).toBe("/memfd:plenum_options (deleted) False ['key']\n")
})
