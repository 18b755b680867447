import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { addCaToCopies } from './ca-copies.ts'

it('adds a new CA once to each copy that contains the old CA, and preserves file modes', () => {
  const hub = mkdtempSync(join(tmpdir(), 'plenum-ca-copies-'))
  onTestFinished(() => rmSync(hub, { recursive: true }))
  const at = (folder: string) => join(hub, '.plenum/credentials', folder, 'ca.pem')
  const copies = {
    'prod/airflow': 'OLD\n',
    'prod/airflow/container': 'OLD\n',
    'prod/ci': 'OTHER\n',
    'test/ci': 'OLD\n',
  }
  for (const [folder, text] of Object.entries(copies)) {
    mkdirSync(dirname(at(folder)), { recursive: true })
    writeFileSync(at(folder), text)
  }
  const { mode } = statSync(at('prod/airflow/container'))
  expect(addCaToCopies(hub, 'prod', 'OLD\n', 'NEW\n')).toEqual(['airflow'])
  expect(addCaToCopies(hub, 'prod', 'OLD\n', 'NEW\n')).toEqual([])
  const texts = Object.keys(copies).map((folder) => readFileSync(at(folder), 'utf8'))
  expect(texts).toEqual(['NEW\nOLD\n', 'NEW\nOLD\n', 'OTHER\n', 'OLD\n'])
  expect(statSync(at('prod/airflow/container')).mode).toBe(mode)
})
