import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { OperationEvent } from '../../core/runtime/observer.ts'
import { dagFiles } from './dags.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'plenum-dags-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

it('warns about files that are too large to search, and reads the others', () => {
  mkdirSync(join(folder, 'reports'))
  writeFileSync(join(folder, 'orders.py'), 'Variable.get("region")')
  writeFileSync(join(folder, 'reports', 'made.py'), Buffer.alloc(2 * 1024 * 1024 + 1, '#'))
  const told: OperationEvent[] = []
  const files = dagFiles(folder, { tell: (event) => void told.push(event) })
  expect(files.map(({ path }) => path)).toEqual([join(folder, 'orders.py')])
  expect(told).toEqual([
    expect.objectContaining({ kind: 'warning', text: expect.stringContaining(join('reports', 'made.py')) }),
  ])
})
