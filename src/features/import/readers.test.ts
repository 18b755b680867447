import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { findReaders } from './readers.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-readers-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))
afterEach(() => vi.restoreAllMocks())

it.each([
  ['env/gateway.env', 'compose.yaml', 'env/gateway.env'],
  ['.env', 'docker/compose.yaml', '../.env'],
  ['env/gateway.env', 'docker/compose.yaml', '../env/gateway.env'],
  ['.env', 'stack.yml', '.env'],
])(
  "a cleanup of %s finds the service in %s that uses it, and ignores other projects' services",
  (env, compose, named) => {
    const folder = mkdtempSync(join(work, 'hub-'))
    vi.spyOn(process, 'cwd').mockReturnValue(folder)
    const files = {
      [env]: 'AIRFLOW_CONN_DB=postgres://db\n',
      [compose]: `services:\n  gateway:\n    image: nginx\n    env_file: ${named}\n`,
      'other/compose.yaml': 'services:\n  other:\n    environment: [AIRFLOW_CONN_DB]\n',
    }
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), text)
    }
    const { services, texts } = findReaders({ files: [join(folder, env)], dags: () => [] }, { environment: 'dev' })
    expect(services.map(({ name }) => name)).toEqual(['gateway'])
    expect(texts.map(({ path }) => path)).toEqual([join(folder, env), join(folder, compose)])
  },
)
