import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { withSelection } from '../../base/system/selection.ts'
import { filesOfFolder } from './folder.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-folder-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))
afterEach(() => vi.unstubAllEnvs())

function folderWith(files: Readonly<Record<string, string>> | readonly string[]): string {
  const folder = mkdtempSync(join(work, 'hub-'))
  const texts = Array.isArray(files) ? Object.fromEntries(files.map((name: string) => [name, ''])) : files
  for (const [name, text] of Object.entries(texts as Readonly<Record<string, string>>)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return folder
}

function composeIn(folder: string): string[] {
  const { texts } = filesOfFolder(folder, { environment: 'dev' })
  return texts.flatMap(({ source, files }) => (source === 'compose' ? files.map((one) => relative(folder, one)) : []))
}

describe('files of several environments', () => {
  const takenFor = (files: readonly string[], environment: string): unknown => {
    const folder = folderWith(files)
    const { texts, passedOver } = withSelection({ environment }, () => filesOfFolder(folder, { environment }))
    const taken = texts.flatMap((text) => text.files.map((file) => relative(folder, file)))
    return [taken, passedOver.map(({ call }) => call.replace(folder, '.'))]
  }

  it.each([
    ['dev', ['.env', '.env.dev', '.env.local', 'values.yaml'], ['prod', 'prod']],
    ['prod', ['.env', '.env.local', '.env.prod', 'values.yaml', 'values-prod.yaml'], ['dev']],
    ['production', ['.env', '.env.local', '.env.prod', 'values.yaml', 'values-prod.yaml'], ['dev']],
    ['staging', ['.env', '.env.local', 'values.yaml'], ['dev', 'prod', 'prod']],
  ])('are read if they belong to -e %s', (environment, taken, others) => {
    const files = ['.env', '.env.dev', '.env.local', '.env.prod', 'values-prod.yaml', 'values.yaml']
    expect(takenFor(files, environment)).toEqual([taken, others.map((one) => `plenum import folder . -e ${one}`)])
  })

  it('are all read if they belong to a single environment and none was selected', () => {
    expect(takenFor(['.env', '.env.prod'], 'dev')).toEqual([['.env', '.env.prod'], []])
    expect(takenFor(['.env', '.env.dev'], 'prod')).toEqual([['.env'], ['plenum import folder . -e dev']])
  })
})

describe('files with unusual names', () => {
  const callsIn = (folder: string): string[] =>
    filesOfFolder(folder, { environment: 'dev' }).passedOver.map(({ call }) => call.replaceAll(`${folder}/`, ''))

  it('are listed with the command that reads each of them', () => {
    const folder = folderWith([
      '.env.example',
      '.env_prod',
      'airflow-values.yaml',
      'airflow.env',
      'airflow_variables_prod.json',
      'airflow_settings_dev.yaml',
      'docker-compose-LocalExecutor.yml',
      'example.env',
      'worker.Dockerfile',
      'my connections.json',
      'environment.yml',
      'package.json',
    ])
    expect(filesOfFolder(folder, { environment: 'dev' }).texts).toEqual([])
    expect(callsIn(folder)).toEqual([
      'plenum import env-file .env_prod',
      'plenum import helm airflow-values.yaml',
      'plenum import env-file airflow.env',
      'plenum import airflow-settings airflow_settings_dev.yaml',
      'plenum import airflow-export airflow_variables_prod.json',
      'plenum import compose docker-compose-LocalExecutor.yml',
      `plenum import airflow-export '${folder}/my connections.json'`.replace(`${folder}/`, ''),
      'plenum import compose worker.Dockerfile',
    ])
  })

  it('are recognised by their content if the name gives no hint', () => {
    const folder = folderWith({
      'astro.yaml': 'airflow:\n  connections:\n    - conn_id: db\n',
      'chart.yaml': 'airflowVersion: 2.9.1\n',
      'community.yaml': 'airflow:\n  connections:\n    - id: db\n',
      'conns.json': '{"db": {"conn_type": "postgres"}}',
      'conns.yml': 'db:\r\n  conn_type: postgres\r\n',
      'set-up.sh': 'export AIRFLOW_VAR_A=1\n',
      'stack.yml': 'services:\n  db:\n    environment: {}\n',
      '.travis.yml': 'services:\n  - docker\n',
      'plenum.yaml':
        'airflow:\n  version: "3.3"\nprojects:\n  p:\n    connections:\n      db:\n        conn_type: fs\n',
    })
    expect(callsIn(folder)).toEqual([
      'plenum import airflow-settings astro.yaml',
      'plenum import helm chart.yaml',
      'plenum import helm community.yaml',
      'plenum import airflow-export conns.json',
      'plenum import airflow-export conns.yml',
      'plenum import env-file set-up.sh',
      'plenum import compose stack.yml',
    ])
  })

  it('are added to the compose files that are read, unless they are a base file themselves', () => {
    expect(
      callsIn(folderWith(['compose.yaml', 'compose.override.yml', 'docker-compose.prod.yml', 'docker-compose.yml'])),
    ).toEqual([
      'plenum import compose compose.yaml compose.override.yml docker-compose.prod.yml',
      'plenum import compose docker-compose.yml',
    ])
  })
})

describe('selects the same compose files as docker compose', () => {
  it.each([
    [['docker-compose.yaml', 'docker-compose.yml'], ['docker-compose.yml']],
    [['docker-compose.yml', 'compose.yml', 'compose.yaml'], ['compose.yaml']],
    [
      ['compose.yaml', 'docker-compose.override.yml'],
      ['compose.yaml', 'docker-compose.override.yml'],
    ],
    [
      ['docker-compose.yml', 'docker-compose.override.yml', 'compose.override.yaml', 'compose.override.yml'],
      ['docker-compose.yml', 'compose.override.yml'],
    ],
    // The base file comes from the Astro CLI.
    [['docker-compose.override.yml'], ['docker-compose.override.yml']],
    [['docker-compose.prod.yml'], []],
  ])('%j: %j', (there, taken) => {
    expect(composeIn(folderWith(there))).toEqual(taken)
  })

  it('with COMPOSE_FILE in .env, unless the environment variable is set', () => {
    const folder = folderWith({
      '.env': 'COMPOSE_FILE=deploy/base.yml,./docker-compose.prod.yml\nCOMPOSE_PATH_SEPARATOR=,\n',
      'deploy/base.yml': '',
      'docker-compose.yml': '',
      'docker-compose.prod.yml': '',
    })
    expect(composeIn(folder)).toEqual(['deploy/base.yml', 'docker-compose.prod.yml'])
    expect(filesOfFolder(folder, { environment: 'dev' }).passedOver.map(({ file }) => relative(folder, file))).toEqual([
      'docker-compose.yml',
    ])
    vi.stubEnv('COMPOSE_FILE', 'docker-compose.yml')
    expect(composeIn(folder)).toEqual(['docker-compose.yml'])
  })
})
