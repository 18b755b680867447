import { resolve } from 'node:path'
import { describe, expect, it } from 'vitest'
import { readCompose, readEnvFiles, readServices } from '../read/index.ts'
import type { Reading } from '../read/found.ts'
import type { TextFile } from '../read/text-files.ts'
import { entryFor, KEY, MemoryFiles } from './hub-before.helper.ts'
import type { FinishPlan, ValueConsumers } from './finish-plan.ts'
import { planFinish } from './plan.ts'

const NOWHERE = { get: () => undefined }

/** Plans a clean-up of the `.env` and compose files. `texts` contains the file contents after the clean-up. */
function clean(
  contents: Record<string, string>,
  given: Partial<ValueConsumers> = {},
): FinishPlan & { texts: string[] } {
  const files = new MemoryFiles(contents).asTextFiles()
  const read = (now: ReadonlyMap<string, TextFile>): Reading[] => {
    const disk = { read: (path: string, from = '/') => now.get(resolve(from, path)) }
    const named = (pattern: RegExp): TextFile[] => [...now.values()].filter(({ path }) => pattern.test(path))
    return [
      readEnvFiles(named(/\.env$/), { env: NOWHERE }),
      readCompose(named(/\.yml$/), { env: NOWHERE, files: disk }),
    ]
  }
  const imported = read(files)
  const disk = { read: (path: string, from = '/') => files.get(resolve(from, path)) }
  const composed = [...files.values()].filter(({ path }) => path.endsWith('.yml'))
  const services = readServices(composed, { env: NOWHERE, files: disk })
  const plan = planFinish({
    entries: imported.flatMap(({ found }) => found.map(entryFor)),
    isProven: () => true,
    pathOf: ({ id }) => `secret/p/${id}`,
    imported,
    key: KEY,
    readers: { services, code: new Map(), moved: [], ...given },
    texts: { mode: 'remove', files, reread: (changed) => read(new Map([...files, ...changed])) },
  })
  const changed = new Map(plan.files.map(({ path, after }) => [path, after.reveal().toString()]))
  return { ...plan, texts: Object.entries(contents).map(([path, text]) => changed.get(path) ?? text) }
}

const readOf = ({ left }: FinishPlan) =>
  left.filter(({ reason }) => reason === 'still-read').map(({ name, text }) => `${name}: ${text}`)

describe('a clean-up of values that programs still read', () => {
  it('keeps every variable that is not for Airflow, and lists the services that receive it', () => {
    const compose = `services:
  scheduler:
    image: \${IMAGE:-apache/airflow:2.11.0}
    env_file: .env
  db:
    image: postgres:16
    environment:
      POSTGRES_PASSWORD: planted-1
  init:
    image: apache/airflow:2.11.0
    environment:
      _AIRFLOW_WWW_USER_PASSWORD: \${WWW:-planted-2}
`
    const env = 'AIRFLOW_CONN_LAKE=postgres://a:planted-3@lake/l\nAPI_KEY=planted-4\n'
    const made = clean({ '/.env': env, '/c.yml': compose })
    expect(made.texts).toEqual(['API_KEY=planted-4\n', compose])
    expect(readOf(made)).toEqual([
      'API_KEY: still used by scheduler',
      'POSTGRES_PASSWORD: still used by db',
      '_AIRFLOW_WWW_USER_PASSWORD: still used by init',
    ])
    expect(made.byHand).toEqual([])
  })

  it('keeps a connection that only a non-Airflow service receives', () => {
    const compose = `services:
  gateway:
    image: example/gateway:2
    environment: { AIRFLOW_CONN_BROKER: 'http://x:planted-1@b' }
  worker:
    image: example/hub:1
    command: [celery, worker]
    environment: { AIRFLOW_CONN_LAKE: 'http://x:planted-2@l', AIRFLOW_VAR_A: planted-3 }
`
    const made = clean({ '/c.yml': compose })
    expect(made.texts[0]).toBe(
      compose.replace("{ AIRFLOW_CONN_LAKE: 'http://x:planted-2@l', AIRFLOW_VAR_A: planted-3 }", '{}'),
    )
    expect(readOf(made)).toEqual(['AIRFLOW_CONN_BROKER: still used by gateway'])
  })

  it('keeps a variable that code reads from its environment', () => {
    const env = 'AIRFLOW_VAR_A=planted-1\nAIRFLOW_VAR_B=planted-2\n'
    const made = clean({ '/.env': env }, { code: new Map([['AIRFLOW_VAR_A', 'dags/a.py']]) })
    expect(made.texts).toEqual(['AIRFLOW_VAR_A=planted-1\n'])
    expect(readOf(made)).toEqual(['AIRFLOW_VAR_A: dags/a.py reads the variable directly from the environment'])
  })

  it('keeps a file that containers mount as a secret, and does not advise deleting it', () => {
    const compose = 'services: {}\nsecrets:\n  api: { file: api.txt }\n'
    const made = clean({ '/c.yml': compose, '/api.txt': 'planted-1' })
    expect(readOf(made)).toEqual(['api: still used by the containers that mount the file'])
    expect(made.byHand).toEqual([])
  })

  it('removes a name whose program now reads it from Vault', () => {
    const made = clean({ '/.env': 'API_KEY=planted-1\nAPI_URL_TOKEN=planted-2\n' }, { moved: ['API_K*'] })
    expect(made.texts).toEqual(['API_URL_TOKEN=planted-2\n'])
    expect(readOf(made)).toEqual(['API_URL_TOKEN: still used by the programs that load this file'])
  })
})
