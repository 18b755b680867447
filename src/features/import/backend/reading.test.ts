import { expect, it } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import type { BackendRead } from '../../../core/probe/backend.ts'
import { backendReading } from './reading.ts'

const ID = { kind: 'variable', id: 'rate' } as const
const MISSING: BackendRead = { ...ID, workload: 'pod', backend: 'B', section: 'secrets', isForTask: false, retyped: [] }
const DENIED = { ...MISSING, error: 'PermissionDenied' }
const WORKERS = { section: 'workers', isForTask: true } as const
const has = (value: string): BackendRead => ({ ...MISSING, fields: sensitive({ value }) })

it.each<[string, BackendRead[], string[], string[]]>([
  ['all agree on an empty value', [has(''), has('')], [''], []],
  ['one is denied, and another finds nothing', [MISSING, DENIED], [], ['error import-backend-failed']],
  ['one is denied, and another finds it', [DENIED, has('1')], ['1'], ['warning import-backend-failed']],
  ["the workers' backend is denied", [has('1'), { ...DENIED, ...WORKERS }], [], ['error import-backend-failed']],
  ["the workers' backend differs", [has('1'), { ...has('2'), ...WORKERS }], ['2'], ['warning import-collision']],
  ['two of the same rank differ', [has('1'), has('2')], [], ['error import-collision']],
])('combines workloads when %s', (_, reads, values, problems) => {
  const { found, findings } = backendReading(reads, { ids: [ID], named: [], gaps: [] }, new Map())
  expect(found.map(({ data }) => data.reveal()['value'])).toEqual(values)
  expect(findings.flatMap(({ id, severity, code }) => (id ? `${severity} ${code}` : []))).toEqual(problems)
})
