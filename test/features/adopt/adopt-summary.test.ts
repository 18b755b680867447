/** Tests what `plenum adopt` shows of its choices, and how the user corrects them. */
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { undoAdoption } from '../../../src/features/adopt/undo/undo.ts'
import {
  composeWith,
  filesOf,
  IMAGE,
  plenumIn,
  project,
  SMALL,
  useProjects,
  work,
  YES,
} from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

useProjects()

const UNRECOGNIZED = {
  ...SMALL,
  'compose.yaml': `services:
  engine: { image: "corp/hub:4", command: ./go, env_file: .env }
  notebook:
    ${IMAGE}
    command: scheduler
`,
}

it('lists the names that move and those that remain, without a value', async () => {
  const env = `${SMALL['.env']}DOOR=opensesame\nEMPTY=\na2FuYXJ5==\n`
  const { status, text } = await plenumIn(project({ ...SMALL, '.env': env }), 'adopt', '--dry-run')
  expect(status).toBe(3)
  expect(text).toContain('Would move: AIRFLOW_VAR_GATE_TOKEN, PIT_TOKEN\nWould remain in .env: DOOR\n')
  expect(text).not.toMatch(/kanary|opensesame/)
})

it('moves a secret that looks like a setting, once the user has set it', async () => {
  const compose = composeWith('LATCH: ${LATCH}')
  const folder = project({ ...SMALL, '.env': `${SMALL['.env']}DOOR=opensesame\nLATCH=lift\n`, 'compose.yaml': compose })
  expect((await adoptAssumingTrial(folder, YES)).secrets?.remaining).toEqual([
    { path: '.env', names: ['DOOR', 'LATCH'] },
  ])
  for (const [name, input] of Object.entries({ DOOR: 'opensesame', LATCH: 'lift' }))
    expect((await runPlenum(['set', name, '--yes'], { cwd: folder, env: { HOME: work }, input })).status).toBe(0)
  expect((await adoptAssumingTrial(folder, YES)).secrets?.remaining).toEqual([{ path: '.env', names: [] }])
  expect(filesOf(folder)['compose.yaml']).not.toContain('LATCH')
  await undoAdoption(folder, YES)
  expect(filesOf(folder)['.env']).toContain('DOOR=opensesame\nLATCH=lift\n')
})

it('says that a line of an env file is hidden by the compose file', async () => {
  const compose = composeWith('PIT_TOKEN: ${PIT_TOKEN:-}').replace('env_file: .env', 'env_file: app.env')
  const folder = project({ ...SMALL, '.env': '', 'app.env': SMALL['.env'], 'compose.yaml': compose })
  const { secrets } = await adopt(folder, { ...YES, dryRun: true })
  expect(secrets?.stayed).toMatchObject([{ name: 'PIT_TOKEN', why: 'Compose gives it to no container' }])
})

it('says why no secret can move before it asks, and in its last word', async () => {
  const folder = project({ ...SMALL, '.env': 'TZ=UTC\n', 'dags/pit.py': 'API_TOKEN = "kanary7Token4Pit92x"\n' })
  const unasked = await plenumIn(folder, 'adopt')
  expect(unasked.text).toMatch(
    /can leave your files:\n {2}- API_TOKEN \(dags\/pit.py:1\): it is written in code[^]*pass --yes/,
  )
  const { text } = await plenumIn(folder, 'adopt', '--yes')
  expect(text).toContain('Adopted, but no secret for an outside system left your files.')
})

it('does not take the columns in SQL files for secrets', async () => {
  const folder = project({ ...SMALL, 'models/pit.sql': "select 1 from pit where berth_key = 'north7quay|' || id\n" })
  expect((await adopt(folder, { ...YES, dryRun: true })).secrets).toMatchObject({ total: 2, stayed: [] })
})

it('shows the services that it takes for Airflow', async () => {
  const { text } = await plenumIn(project(UNRECOGNIZED), 'adopt', '--dry-run')
  expect(text).toContain("Airflow's services: notebook\nOther services: engine\n")
})

it('connects only the named services, and remembers them', async () => {
  const folder = project(UNRECOGNIZED)
  const named = { ...YES, airflowService: ['engine'], provider: '4.8' }
  expect(await adoptAssumingTrial(folder, named)).toMatchObject({ adopted: true, secrets: { stayed: [] } })
  const { 'compose.yaml': compose, 'plenum.yaml': hub } = filesOf(folder)
  const { engine, notebook } = parse(compose).services
  expect(engine.environment).toHaveProperty('AIRFLOW__SECRETS__BACKEND')
  expect(notebook).toEqual(parse(UNRECOGNIZED['compose.yaml']).services.notebook)
  expect(parse(hub).environments.dev.airflow_location.compose.services).toEqual(['engine'])
  const again = await adoptAssumingTrial(folder, YES)
  expect(again).toMatchObject({ status: 'unchanged', services: { airflow: ['engine'] } })

  await adoptAssumingTrial(folder, { ...named, airflowService: ['engine', 'notebook'] })
  expect((await adoptAssumingTrial(folder, YES)).services).toEqual({
    airflow: ['engine', 'notebook'],
    others: ['openbao'],
  })
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual(UNRECOGNIZED)
})

it('rejects a service that the compose files lack', async () => {
  const flags = ['--airflow-service', 'engine', '--airflow-service', 'wroker']
  const { status, text } = await plenumIn(project(UNRECOGNIZED), 'adopt', '--yes', ...flags)
  expect([status, text]).toEqual([2, expect.stringMatching(/"wroker"[^]*valid services: engine, notebook/)])
})

const SERVICES = (airflow, other) =>
  `services:\n  scheduler:${airflow}\n    ${IMAGE}\n    command: scheduler\n  archive:${other}\n    image: mongo:7\n    command: mongod\n`
const SETTINGS = ['AIRFLOW__CORE__EXECUTOR=LocalExecutor', 'PIT_TOKEN=${PIT_TOKEN}', 'PORT=5432']
const asList = (indent) => SETTINGS.map((one) => `\n${indent}- ${one}`).join('')
const asMap = (indent) => SETTINGS.map((one) => `\n${indent}${one.replace(/=(.*)/, ': "$1"')}`).join('')
const BOTH = (line) => SERVICES(`\n    ${line}`, `\n    ${line}`)

it.each([
  ['a mapping', `x-env: &env${asMap('  ')}\n${BOTH('environment: *env')}`],
  ['a list', `x-env: &env${asList('')}\n${BOTH('environment: *env')}`],
  ['a block', `x-all: &all\n  volumes: [./data:/data]\n  environment:${asMap('    ')}\n${BOTH('<<: *all')}`],
  ['a block with a list', `x-all: &all\n  environment:${asList('    ')}\n${BOTH('<<: *all')}`],
  ["Airflow's own mapping", SERVICES(`\n    environment: &env${asMap('      ')}`, '\n    environment: *env')],
  ["Airflow's whole service", SERVICES(` &base\n    environment:${asList('      ')}`, '\n    <<: *base')],
])('connects only Airflow if another service shares %s', async (_, compose) => {
  const files = { ...SMALL, '.env': 'PIT_TOKEN=kanary-2\n', 'compose.yaml': compose }
  const folder = project(files)
  expect(await adoptAssumingTrial(folder, YES)).toMatchObject({ adopted: true, secrets: { stayed: [] } })
  const { scheduler, archive } = parse(filesOf(folder)['compose.yaml'], { merge: true }).services
  expect(scheduler.environment).toMatchObject({ PORT: '5432', AIRFLOW__SECRETS__BACKEND: expect.any(String) })
  expect(archive.environment).toEqual({ AIRFLOW__CORE__EXECUTOR: 'LocalExecutor', PORT: '5432' })
  expect(JSON.stringify(archive)).not.toContain('/run/plenum')
  expect(archive.env_file).toEqual([expect.stringContaining('archive')])
  expect((await adoptAssumingTrial(folder, YES)).status).toBe('unchanged')
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual(files)
})
