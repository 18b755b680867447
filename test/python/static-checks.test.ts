import { join } from 'node:path'
import { expect, it } from 'vitest'
import { run } from '../airflow/airflow.helper.ts'

const root = join(import.meta.dirname, '../..')

it.each([
  ['the linter', '.', ['ruff', 'check', '--no-cache']],
  ['the formatter', 'python', ['ruff', 'format', '--no-cache', '--diff']],
  ['the type checker', 'python', ['mypy', '--cache-dir', join(root, '.cache/mypy')]],
])('passes %s', async (_, folder, args) => {
  const python = join(root, '.cache/python-tools/bin/python')
  const { status, out, errors } = await run(python, ['-m', ...args], { cwd: join(root, folder) })
  expect(status, out + errors).toBe(0)
})
