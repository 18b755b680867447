/** Tests that `plenum upgrade` gives Plenum's class to a hub without `airflow.backend`. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { BACKEND, PLENUM_BACKEND } from '../../src/airflow/settings.ts'
import { AIRFLOW_LINES, pythonOf, run } from './airflow.helper.ts'
import { hubFolder } from './hub.helper.ts'

it.for(AIRFLOW_LINES)('switches Airflow %s', async (line) => {
  const hub = hubFolder(mkdtempSync(join(tmpdir(), 'plenum-switch-')))
  onTestFinished(async () => {
    await hub.plenum(['down'])
    rmSync(hub.folder, { recursive: true })
  })
  const declare = (key) =>
    writeFileSync(
      join(hub.folder, 'plenum.yaml'),
      `version: 1
hub: quay
airflow: { version: "${line}", provider: "${line === '2.11' ? '4.7.1' : '4.8'}"${key} }
environments: { dev: { vault: embedded, airflow_location: { python: "${pythonOf(line)}" } } }
projects: { shop: { variables: { day: monday } } }
`,
    )
  declare(', backend: provider')
  await hub.up()
  declare('')
  const env = {
    ...hub.env,
    PATH: process.env['PATH'],
    AIRFLOW_HOME: join(hub.folder, 'airflow'),
    PYTHONDONTWRITEBYTECODE: '1',
  }
  const verify = [process.execPath, ...hub.command(['verify', '--json', '--trust'])]
  const problems = ({ status, out }) => [
    status,
    JSON.parse(out).checks.flatMap(({ code, state }) => (state === 'problem' ? code : [])),
  ]
  const withSettings = () => run('sh', ['-c', 'set -a; . "$0"; exec "$@"', hub.settings, ...verify], { env })

  expect(problems(await withSettings())).toEqual([1, ['airflow-backend']])
  await hub.up()
  expect(readFileSync(hub.settings, 'utf8')).toContain(BACKEND)

  expect((await hub.plenum(['upgrade', '--yes'])).status).toBe(0)
  await hub.up()
  expect(readFileSync(hub.settings, 'utf8')).toContain(PLENUM_BACKEND)
  expect(problems(await withSettings())).toEqual([0, []])
  expect((await hub.plenum(['status'])).status).toBe(0)
})
