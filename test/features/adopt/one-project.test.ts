/** Tests that doctor, import and adopt read a project in the same way. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { examineWithFacts } from '../../../src/features/doctor/examine.ts'
import { containersAround } from '../../../src/features/import/readers.ts'
import { filesOf, plenumIn, project, SMALL, UNREAD_DATABASE, useProjects, YES } from '../../support/adopt.helper.ts'

useProjects()

const FILES = {
  '.env': 'AIRFLOW__CORE__EXECUTOR=CeleryExecutor\nAIRFLOW_VAR_GATE_TOKEN=kanary-1\n',
  Dockerfile: 'FROM python:3.12\nCOPY requirements.txt .\nRUN pip install -r requirements.txt\n',
  'requirements.txt': 'apache-airflow==3.2.1\nstreamlit\n',
  'dags/pit.py': 'from airflow import DAG\n',
  'compose.yaml': `services:
  bitnami:
    image: bitnami/airflow-worker:2.10.5
    env_file: .env
  company:
    image: registry.example.invalid/data/platform:7
    command: airflow scheduler
    env_file: .env
  split:
    image: registry.example.invalid/data/platform:7
    env_file: .env
  sftp:
    image: example.invalid/sftp:1
    command: airflow:made-up:::inbox
  postgres:
    image: postgres:16
    command: sh -c "createdb airflow && pg_isready -U airflow"
    env_file: .env
  dashboard:
    build: .
    command: streamlit run /opt/airflow/app.py
    env_file: .env
`,
  'compose.override.yaml': 'services:\n  split:\n    command: airflow triggerer\n',
}

const airflowIn = (services: readonly { name: string; isAirflow: boolean }[]): string[] =>
  services.flatMap(({ name, isAirflow }) => (isAirflow ? name : []))

it('agree on the services that run Airflow', async () => {
  const folder = project(FILES)
  const expected = ['bitnami', 'company', 'split']
  const { facts } = await examineWithFacts({ folder })
  // Doctor lists a service once for each file that defines it.
  expect(airflowIn(facts.services).toSorted()).toEqual([...expected, 'split'])
  expect(airflowIn(containersAround([join(folder, '.env')], YES)())).toEqual(expected)
  await adopt(folder, { ...YES, skip: ['proof'], provider: '4.3.0', backend: 'plenum' })
  const { services } = parse(filesOf(folder)['compose.yaml'] ?? '', { merge: true })
  const names = Object.keys(parse(FILES['compose.yaml']).services)
  expect(names.filter((name) => JSON.stringify(services[name]).includes('/run/plenum'))).toEqual(expected)
})

it('name the line at which references in .env expand too far', async () => {
  const files = { ...SMALL, '.env': `B=kanary\n${'B=${B}${B}\n'.repeat(40)}` }
  const folder = project(files)
  for (const [command, code] of [
    ['doctor --all', 'doctor-not-read'],
    ['import folder . --yes', 'import-too-large'],
    ['adopt --yes', 'import-too-large'],
  ] as const) {
    const { text } = await plenumIn(folder, ...command.split(' '))
    for (const part of ['.env:22', code]) expect(text).toContain(part)
    expect(text).not.toContain('kanary')
  }
  expect(filesOf(folder)).toEqual(files)
})

it('warn about whitespace in a conn_type, and import it unchanged', async () => {
  const folder = project({
    ...SMALL,
    ...UNREAD_DATABASE,
    '.env': `AIRFLOW_CONN_LAKE='{"conn_type": " postgres ", "host": "lake", "password": "kanary-1"}'\n`,
    'connections.json':
      '{"pond": {"conn_type": "postgres ", "host": "pond", "password": "kanary-2"}, "sea": {"conn_type": "postgres"}}',
    'airflow_settings.yaml':
      'airflow:\n  connections:\n    - { conn_id: well, conn_type: " http", conn_host: well, conn_password: kanary-3 }\n',
  })
  const warned = async (command: string): Promise<string[]> => {
    const { text } = await plenumIn(folder, ...command.split(' '))
    return text.match(/\w+(?=:? +conn_type contains)/g) ?? []
  }
  expect(await warned('import folder . --dry-run')).toEqual(['lake', 'pond', 'well'])
  // Adopt does not import an export until it has read Airflow's database.
  expect(await warned('adopt --yes --all --skip proof')).toEqual(['lake', 'well'])
  expect((await plenumIn(folder, 'export', 'connections', 'lake')).text).toContain('" postgres "')
})
