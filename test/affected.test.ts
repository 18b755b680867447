import { expect, it } from 'vitest'
import { affectedTests } from '../scripts/affected.mjs'

const IMPORTERS = { rotate: ['revoke', 'monitor'], doctor: ['adopt'], adopt: ['doctor'] }
const affected = (...files) => affectedTests(files, (feature) => IMPORTERS[feature] ?? [])

it('selects a changed feature and the features that import it', () => {
  expect(affected('src/features/rotate/model/record.ts')).toEqual({
    folders: ['test/features/rotate/', 'test/features/revoke/', 'test/features/monitor/'],
    untested: [],
  })
  expect(affected('src/features/doctor/cli/doctor.ts').folders).toEqual([
    'test/features/doctor/',
    'test/features/adopt/',
  ])
})

it('selects only its own folder for a changed test', () => {
  expect(affected('test/features/rotate/rotation.test.ts', 'test/server/kv1.test.ts')).toEqual({
    folders: ['test/features/rotate/', 'test/server/'],
    untested: [],
  })
})

it('selects nothing for docs and unit tests', () => {
  expect(affected('docs/reference/sync.md', 'src/hub/load.test.ts', 'test/documents.test.ts')).toEqual({
    folders: [],
    untested: [],
  })
})

it('reports shared code and slow suites as not fully tested', () => {
  expect(affected('src/core/store/index.ts', 'src/hub/load.ts', 'test/airflow/sync.test.ts', 'web/main.tsx')).toEqual({
    folders: ['test/core/'],
    untested: ['src/core', 'src/hub', 'test/airflow', 'web'],
  })
})
