import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { ImportOptions } from './options.ts'
import { readLocalSources } from './sources.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-sources-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(work, 'hub-'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  return folder
}

const read = async (folder: string, options: Partial<ImportOptions> = {}) =>
  readLocalSources(
    'folder',
    [folder],
    { environment: 'dev', ...options } as ImportOptions,
    new AbortController().signal,
  )

it('finds the version of Airflow in the compose files and requirements of a folder', async () => {
  const folder = folderWith({
    'docker-compose.yml': 'services: {a: {image: "apache/airflow:2.9.3", environment: {A_KEY: "1"}}}',
    'requirements.txt': 'apache-airflow-providers-hashicorp==3.7.1\n',
    'constraints-3.11.txt': 'apache-airflow==2.9.3\n',
  })
  const { versions } = await read(folder)
  expect(versions.map((one) => [one.of, ...one.versions, one.where.replace(/^.*\//, '')])).toEqual([
    ['airflow', '2.9.3', 'docker-compose.yml:1:16'],
    ['airflow', '2.9.3', 'constraints-3.11.txt:1'],
    ['provider', '3.7.1', 'requirements.txt:1'],
  ])
})

/** Nothing listens on port 1, so the connection to this database fails. */
const CONFIG = '[database]\nsql_alchemy_conn = postgresql://airflow:planted@127.0.0.1:1/airflow\n'

describe('a folder with a source that cannot be read', () => {
  it('returns the other sources, and reports what is missing and how to import it later', async () => {
    const folder = folderWith({ 'airflow.cfg': CONFIG, '.env': 'A_KEY=1\n' })
    symlinkSync(join(folder, 'nowhere'), join(folder, 'connections.json'))
    const { readings, files, database } = await read(folder)
    expect(readings.flatMap(({ found }) => found.map(({ id }) => id))).toEqual(['A_KEY'])
    expect(readings.flatMap(({ findings }) => findings.map(({ severity, code }) => [severity, code]))).toEqual([
      ['error', 'import-unreadable'],
      ['error', 'import-database-refused'],
    ])
    expect(readings.map(({ label }) => label.replace(`${folder}/`, ''))).toEqual([
      '.env',
      'connections.json',
      "Airflow's database",
    ])
    for (const { hint } of readings.flatMap(({ findings }) => findings)) expect(hint).toContain('run the import again')
    expect([files, database]).toEqual([[join(folder, '.env')], undefined])
    expect(JSON.stringify(readings)).not.toContain('planted')
  })

  it('is an error if there is no other source, or if a cleanup is requested', async () => {
    const refused = { code: 'import-database-refused' }
    await expect(read(folderWith({ 'airflow.cfg': CONFIG }))).rejects.toMatchObject(refused)
    const both = folderWith({ 'airflow.cfg': CONFIG, '.env': 'A_KEY=1\n' })
    await expect(read(both, { finish: 'blank' })).rejects.toMatchObject(refused)
  })

  it('lists files with unusual names, except those that a compose file refers to', async () => {
    const folder = folderWith({
      'compose.yml': 'services: {a: {env_file: airflow.env}}',
      'airflow.env': 'A_KEY=1',
      'old.env': '',
    })
    expect((await read(folder)).passedOver.map(({ file }) => file)).toEqual([join(folder, 'old.env')])
    const none = { code: 'import-nothing-found', hint: expect.stringContaining('import env-file') as string }
    await expect(read(folderWith({ 'old.env': '' }))).rejects.toMatchObject(none)
  })

  it('reports an unreadable env file that a service refers to', async () => {
    const folder = folderWith({ 'compose.yml': 'services: {a: {env_file: loop.env, environment: {A_KEY: 1}}}' })
    symlinkSync('loop.env', join(folder, 'loop.env'))
    const { readings } = await read(folder)
    expect(readings.flatMap(({ found }) => found.map(({ id }) => id))).toEqual(['A_KEY'])
    expect(readings.flatMap(({ findings }) => findings.map(({ code }) => code))).toEqual(['import-compose-file'])
  })
})
