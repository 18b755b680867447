/** Tests which service gets the login that writes the connections saved in Airflow. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { undoAdoption } from '../../../src/features/adopt/undo/undo.ts'
import { filesOf, project, useProjects, YES } from '../../support/adopt.helper.ts'

useProjects()

const QUICK = { ...YES, skip: ['proof'] } as const

const filesWith = (web: string, more = '', files = {}) => ({
  'compose.yaml': `x-airflow: &airflow
  image: apache/airflow:3.3.2
  env_file: .env
  volumes: [./dags:/opt/airflow/dags]
services:
  web: &web
    <<: *airflow
    ${web}
  scheduler:
    <<: *airflow
    command: scheduler
${more}`,
  '.env': 'AIRFLOW_CONN_PG=postgres://clerk:made-up-7c1e@db/stock\n',
  ...files,
})

function outcomeIn(folder: string) {
  const files = filesOf(folder)
  const { services } = parse(files['compose.yaml'], { merge: true })
  const holders = Object.keys(services).filter((name) => services[name].extends?.file?.includes('api-server'))
  return { holders, isOn: parse(files['plenum.yaml']).environments.dev.airflow_writes }
}

const [ON, OFF] = [
  { holders: ['web'], isOn: 'all' },
  { holders: [], isOn: undefined },
]
const SCRIPT = 'command: bash /start.sh'

it.each([
  ['the API server', ON, filesWith('command: api-server')],
  ['a migration first', ON, filesWith('command: bash -c "airflow db migrate && airflow api-server"')],
  ['a script that starts only the server', ON, filesWith(SCRIPT, '', { 'start.sh': 'exec airflow api-server\n' })],
  ['standalone', OFF, filesWith('command: standalone')],
  ['a scheduler beside it', OFF, filesWith('command: bash -c "airflow scheduler & airflow api-server"')],
  [
    'a script with a worker',
    OFF,
    filesWith(SCRIPT, '', { 'start.sh': 'airflow celery worker &\nairflow api-server\n' }),
  ],
  [
    "a script with a scheduler in the image's entry point",
    OFF,
    filesWith('build: .\n    command: api-server', '', {
      Dockerfile: 'FROM apache/airflow:3.3.2\nCOPY start.sh /\nENTRYPOINT ["/start.sh"]\n',
      'start.sh': 'airflow scheduler &\nexec airflow "$@"\n',
    }),
  ],
  ['an unknown script', OFF, filesWith(SCRIPT)],
  [
    'a worker that merges it',
    OFF,
    filesWith('command: api-server', '  worker: { <<: *web, command: celery worker }\n'),
  ],
  [
    'a worker that extends it',
    OFF,
    filesWith('command: api-server', '  worker:\n    extends: { service: web }\n    command: celery worker\n'),
  ],
  ['its own extends', OFF, filesWith('command: api-server\n    extends: { service: scheduler }')],
])('%s', async (_, expected, files) => {
  const folder = project(files)
  await adopt(folder, QUICK)
  expect(outcomeIn(folder)).toEqual(expected)
  expect((await adopt(folder, QUICK)).status).toBe('unchanged')
  await undoAdoption(folder, YES)
  expect(filesOf(folder)['compose.yaml']).toBe(files['compose.yaml'])
})

it.each([
  ['compose.yaml', 'command: api-server', 'command: standalone', OFF],
  ['plenum.yaml', 'airflow_writes: all', 'airflow_writes: false', { ...ON, isOn: false }],
])('follows a later change of %s', async (file, from, to, expected) => {
  const folder = project(filesWith('command: api-server'))
  await adopt(folder, QUICK)
  writeFileSync(join(folder, file), filesOf(folder)[file].replace(from, to))
  await adopt(folder, QUICK)
  expect(outcomeIn(folder)).toEqual(expected)
})

it("says what saving needs in a hub that keeps the provider's backend", async () => {
  const folder = project(filesWith('command: api-server'))
  await adopt(folder, QUICK)
  const earlier = parse(filesOf(folder)['plenum.yaml'])
  earlier.airflow.backend = 'provider'
  delete earlier.environments.dev.airflow_writes
  writeFileSync(join(folder, 'plenum.yaml'), stringify(earlier))
  const again = await adopt(folder, { ...QUICK, allowDirty: true })
  expect(JSON.stringify(again)).toContain('to Vault without `airflow.backend: plenum`')
})
