/** Runs the DAG of `plenum airflow dag` in a real Airflow. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { probeDag } from '../../src/core/probe/dag.ts'
import { silent } from '../../src/api/index.ts'
import { configureAirflow } from '../../src/features/lifecycle/airflow-config.ts'
import { CANARY } from '../support/entries.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { AIRFLOW_LINES, environmentOf, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'

useTeamsTarget()

// As a task's argument, this could be taken for the name of a template file.
const ODD = 'report.sql'
const connection = { conn_type: 'http', host: 'api', password: { env: 'SECRET' } }
const PROJECTS = {
  etl: { connections: { orders: connection }, variables: { [ODD]: { env: 'SECRET' }, region: 'north' } },
  sales: { connections: { crm: connection }, variables: { absent: 'here' } },
}

it.each(AIRFLOW_LINES)('passes on Airflow %s only if Vault answers, and logs no secret', async (line) => {
  const airflow = { version: line, provider: line === '3.4' ? '4.8' : '4.7', backend: 'provider' }
  const hub = new TeamsHub().declare({ airflow, projects: JSON.stringify(PROJECTS) })
  writeFileSync(join(hub.folder, '.env'), `SECRET=${CANARY}\n`)
  await hub.up()
  const home = join(hub.folder, 'home')
  mkdirSync(join(home, 'dags'), { recursive: true })
  for (const project of ['etl', 'sales']) {
    const { id, text } = probeDag(hub.open().hub, { project, withQueue: [project], cron: '17 * * * *' })
    writeFileSync(join(home, 'dags', `${id}.py`), text)
  }
  const settings = JSON.parse(
    (await configureAirflow(hub.open(), { format: 'json', project: 'etl', observer: silent })).text,
  )
  const failing = async (commands: readonly (readonly string[])[], more: object = {}): Promise<string> => {
    const env = { ...environmentOf(home), ...settings, ...more }
    const { status, out, errors } = await run(pythonOf(line), inTurn(...commands), { cwd: home, env })
    expect(status, out + errors).toBe(1)
    expect(out + errors).not.toContain(CANARY)
    return out + errors
  }
  const dagOf = (project: string): string[] => ['dags', 'test', `plenum_check_${project}`]

  // The second DAG runs only if the first one passes. It has the first team's role.
  const log = await failing([MIGRATE, dagOf('etl'), dagOf('sales')], { AIRFLOW_CONN_CRM: `http://${CANARY}` })
  expect(log).toContain(`variable '${ODD}' comes from Vault`)
  expect(log).toMatch(/'crm' comes from an environment variable; variable 'absent' was not found/)

  if (line === '2.11') {
    copyFileSync(join(import.meta.dirname, 'wrapping_backend.py'), join(home, 'wrapping.py'))
    const wrapped = await failing([dagOf('etl')], { PYTHONPATH: home, AIRFLOW__SECRETS__BACKEND: 'wrapping.Wrapper' })
    expect(wrapped).toMatch(/RuntimeError: variable 'region' comes from another backend/)
  } else {
    const file = hub.file('team-etl', 'backend_kwargs.json')
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), secret_id: CANARY }))
    expect(await failing([dagOf('etl')])).toMatch(
      /'orders' was not found; VaultBackend raised \w+, so the check stopped$/m,
    )
  }
})
