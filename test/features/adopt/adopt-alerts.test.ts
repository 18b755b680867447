/** Adopt and `upgrade` record the alerts' entries, and adopt records its exceptions. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { filesOf, project, SMALL, useProjects, whileUp, YES } from '../../support/adopt.helper.ts'

useProjects()

const BUNDLES = JSON.stringify([
  { name: 'a', classpath: 'airflow.providers.git.bundles.git.GitDagBundle', kwargs: { git_conn_id: 'repo' } },
  { name: 'b', classpath: 'airflow.providers.git.bundles.git.GitDagBundle', kwargs: {} },
])
const SETTINGS = `AIRFLOW__DAG_PROCESSOR__DAG_BUNDLE_CONFIG_LIST='${BUNDLES}'
AIRFLOW__EMAIL__EMAIL_CONN_ID=post
AIRFLOW__LOGGING__REMOTE_LOG_CONN_ID=logs
`
const DAG = `from airflow import DAG
from airflow.hooks.base import BaseHook
from elsewhere import ring; from airflow.models import Variable
args = {"email": "oncall@example.com", "on_failure_callback": lambda _: (BaseHook.get_connection("bell"), Variable.get("room"))}
DAG("pit", default_args=args, on_failure_callback=ring)
`
const LINES = 'AIRFLOW_CONN_BELL=http://:kanary-5@bell\nAIRFLOW_CONN_SLACK_DEFAULT=http://:kanary-6@chat\n'
const OPTIONS = { ...YES, allowDirty: true, skip: ['database', 'proof'] } as const
const hubOf = (folder: string) => parse(filesOf(folder)['plenum.yaml'] ?? '')

it('finds the connections in the code and the settings, not by their names, and says where it cannot', async () => {
  const folder = project({ ...SMALL, '.env': LINES + SETTINGS, 'dags/pit.py': DAG })
  const { notes } = await adopt(folder, OPTIONS)
  expect(hubOf(folder).airflow.alerts).toEqual([
    'bell',
    'git_default',
    'logs',
    'post',
    'repo',
    'smtp_default',
    'variable:room',
  ])
  expect(filesOf(folder)['.env']).not.toContain('kanary')
  expect(notes.map(({ text }) => text)).toContainEqual(expect.stringMatching(/^Cannot tell .* dags\/pit.py:5 /))
  expect(await adopt(folder, OPTIONS)).toMatchObject({ status: 'unchanged' })
})

it('keeps to an exception in later runs', async () => {
  const folder = project({ ...SMALL, '.env': LINES, 'dags/pit.py': DAG })
  await adopt(folder, { ...OPTIONS, except: ['bell'] })
  appendFileSync(join(folder, '.env'), 'AIRFLOW_CONN_GATE=http://:kanary-7@gate\n')
  await adopt(folder, { ...OPTIONS, except: ['gate'] })
  expect(await adopt(folder, OPTIONS)).toMatchObject({ status: 'unchanged' })
  expect(filesOf(folder)['.env']).toMatch(/kanary-5[^]*kanary-7/)
  expect(hubOf(folder)).toMatchObject({
    adopt_except: ['bell', 'gate'],
    airflow: { alerts: ['smtp_default', 'variable:room'] },
  })
})

it('`upgrade` and `add alert` list them, and a change names the restart', async () => {
  const hub = `version: 1
hub: pit
airflow: { version: "3.3", provider: "4.8", backend: plenum }
projects:
  main:
    connections: { bell: { conn_type: http, host: bell }, gate: { conn_type: http, host: gate } }
    variables: { room: north }
`
  const folder = project({ 'plenum.yaml': hub, 'dags/pit.py': DAG })
  writeFileSync(join(folder, 'host'), 'other')
  const set = () => whileUp(folder, 'set gate host --from-file host --dry-run')
  await whileUp(folder, 'apply --yes')
  expect(await whileUp(folder, 'upgrade --yes')).toContain('list bell, smtp_default, variable:room under')
  expect(await set()).not.toContain('restart')
  await whileUp(folder, 'add alert tried --dry-run', 'add alert gate')
  const list = join(folder, '.plenum/credentials/dev/airflow/plenum_airflow/alerts.json')
  expect(JSON.parse(readFileSync(list, 'utf8'))).toEqual(['bell', 'smtp_default', 'variable:room', 'gate'])
  expect(await set()).toMatch(/keeps the old gate .*: restart it/)
  expect(await whileUp(folder, 'remove gate --dry-run')).toContain('keeps the old gate')
  expect(await whileUp(folder, 'remove room --dry-run')).toContain('keeps the old room')
  await whileUp(folder, 'rename gate door --yes', 'rename room hall --yes', 'add alert variable:floor')
  expect(hubOf(folder).airflow.alerts.slice(-3)).toEqual(['door', 'variable:hall', 'variable:floor'])
})
