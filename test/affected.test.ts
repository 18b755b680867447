import { expect, it } from 'vitest'
import { affectedTests } from '../scripts/affected.mjs'

const SOURCES = new Map(
  Object.entries({
    'src/core/store/write.ts': "import { a } from './index.ts'",
    'src/core/store/write.test.ts': "import { a } from './write.ts'",
    'src/core/store/index.ts': "export * from './write.ts'",
    'src/features/rotate/rotate.ts': "import {\n  a,\n} from '../../core/store/index.ts'",
    'src/features/revoke/cli/spec.ts': "const run = () => import('../../rotate/rotate.ts')",
    'src/features/uses/uses.ts': "import { a } from '../../base/system/python-package.ts'",
    'src/features/uses/uses.test.ts': '',
    'test/support/hub.helper.ts': "cpSync(join(import.meta.dirname, '../../examples/hub'), to)",
    'test/features/rotate/a.test.ts': '',
    'test/features/revoke/b.test.ts': '',
    'test/features/uses/c.test.ts': "import { hub } from '../../support/hub.helper.ts'",
    'test/core/d.test.ts': "import { a } from '../../src/core/deleted.ts'",
    'test/web/e.test.ts': '',
    'test/cli/f.test.ts': '',
    'test/containers/g.test.ts': '',
  }),
)

it.each([
  ['src/core/store/write.ts', 'write a b'],
  ['src/features/rotate/rotate.ts', 'a b'],
  ['src/features/uses/uses.test.ts', 'uses'],
  ['src/core/deleted.ts', 'd'],
  ['test/support/hub.helper.ts', 'c'],
  ['test/features/rotate/a.test.ts', 'a'],
  ['test/features/rotate/samples/record.txt', 'a'],
  ['examples/hub/dags/new.py', 'c'],
  ['python/airflow-plugin/src/plenum_airflow/probe/digest.py', 'c'],
  ['web/main.tsx', 'e'],
  ['package-lock.json', 'write uses a b c d e f g'],
  ['src/cli/run.ts', 'f g'],
  ['Dockerfile', 'g'],
  ['docs/reference/export.md', ''],
])('a change to %s selects: %s', (file, names) => {
  const selected = affectedTests([file], SOURCES).map((path) => /(\w+)\.test\.ts$/.exec(path)[1])
  expect(selected.join(' ')).toBe(names)
})
