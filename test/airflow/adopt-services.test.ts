/**
 * Runs adopted projects in a real Airflow, with the environment, user and mounts that docker compose gives each
 * service.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { adopt } from '../../src/features/adopt/adopt.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { openHub } from '../../src/core/runtime/open-hub.ts'
import { SERVICE_ADDRESS } from '../../src/core/runtime/service/names.ts'
import { holdServer } from '../../src/features/lifecycle/index.ts'
import { ASTRO } from '../features/adopt/projects.helper.ts'
import {
  dagWith,
  filesOf,
  project,
  SMALL,
  UNREAD_DATABASE,
  useProjects,
  whileUp,
  YES,
} from '../support/adopt.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { AIRFLOW_LINES, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { airflowInService, composeServices, NO_COMPOSE } from './compose.helper.ts'

useProjects()

async function adoptAndStart(files: Readonly<Record<string, string>>, backend?: string): Promise<string> {
  const folder = project(files)
  expect((await adopt(folder, { ...YES, backend })).adopted).toBe(true)
  const held = await holdServer(openHub({ hub: folder, environment: 'dev' }, silent), YES)
  onTestFinished(() => held.release())
  // These processes are on the host's network, where the service has another address.
  const mounted = join(folder, '.plenum/compose/airflow')
  for (const file of readdirSync(mounted)
    .filter((name) => /\.(?:json|env)$/.test(name))
    .map((name) => join(mounted, name)))
    writeFileSync(file, readFileSync(file, 'utf8').replace(SERVICE_ADDRESS, held.endpoint.address))
  return folder
}

it("supports an Astro project, whose services run as the image's user", async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const folder = await adoptAndStart(ASTRO, 'plenum')
  const service = {
    image: 'tides',
    user: 'astro',
    env_file: '.env',
    environment: { PLENUM_NO_WAIT: '1' },
    volumes: ['./dags:/usr/local/airflow/dags'],
  }
  const names = ['scheduler', 'dag-processor', 'api-server', 'triggerer']
  writeFileSync(
    join(folder, 'astro.json'),
    JSON.stringify({ networks: { airflow: {} }, services: Object.fromEntries(names.map((name) => [name, service])) }),
  )
  const compose = await composeServices(folder, { files: ['astro.json', 'docker-compose.override.yml'] })
  const asked = { connections: ['harbour'], variables: ['TIDE_KEY'], home: '/usr/local/airflow' }
  expect(await airflowInService(compose, 'dag-processor', '3.4', asked)).toMatchObject({
    dags: ['pit'],
    connections: { harbour: { password: 'kanary-2' } },
    variables: { TIDE_KEY: 'kanary-1' },
  })
})

it('passes credentials in the environment to Airflow older than 2.6.2', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const compose = await composeServices(
    await adoptAndStart({ ...SMALL, 'compose.yaml': SMALL['compose.yaml'].replace('3.4.1', '2.4.2') }, 'provider'),
  )
  expect(Object.keys(compose.services['scheduler']?.environment ?? {}).toSorted()).toEqual([
    'AIRFLOW__SECRETS__BACKEND',
    'AIRFLOW__SECRETS__BACKEND_KWARGS',
    'PIT_TOKEN',
  ])
  const { variables } = await airflowInService(compose, 'scheduler', '2.11', { variables: ['gate_token'] })
  expect(variables).toEqual({ gate_token: 'kanary-1' })
})

it.each(AIRFLOW_LINES)(
  'gets the exact values from the commands that export the database of Airflow %s',
  async (line) => {
    const folder = project({
      ...SMALL,
      ...UNREAD_DATABASE,
      'dags/pit.py': dagWith('Variable.get("pin_password"), BaseHook.get_connection("harbour")'),
    })
    const step = (await adopt(folder, YES)).notes.find(({ kind }) => kind === 'database')
    const home = project({})
    const env = { AIRFLOW_HOME: home, HOME: home, PATH: `${dirname(pythonOf(line))}:${process.env['PATH']}` }
    const fill = inTurn(
      MIGRATE,
      ['variables', 'set', 'pin_password', '1.10'],
      ['connections', 'add', 'harbour', '--conn-uri', 'ftp://me:kanary@h'],
    )
    const exports =
      step?.commands.slice(0, 2).map((command) => command.replace('docker compose exec -T scheduler ', '')) ?? []
    const { status, errors } = await run('sh', ['-c', ['python "$@"', ...exports].join(' && '), 'sh', ...fill], {
      cwd: folder,
      env,
    })
    expect(status, errors).toBe(0)
    expect((await adopt(folder, YES)).adopted).toBe(true)
    expect(await whileUp(folder, 'show pin_password --reveal value', 'show harbour --reveal password')).toMatch(
      /^1\.10\s*kanary\s*$/,
    )
  },
)

it("adopts a pip project with Airflow's home inside, and leaves that folder as Airflow would", async () => {
  const cwd = project({ '.env': SMALL['.env'], 'dags/pit.py': SMALL['dags/pit.py'] })
  const [python, home] = [pythonOf('3.4'), join(cwd, '.airflow')]
  const env = { AIRFLOW_HOME: home, HOME: project({}), PATH: `${dirname(python)}:${process.env['PATH']}` }
  await run(python, inTurn(MIGRATE, ['variables', 'set', 'row_token', 'kanary-row']), { cwd, env })
  const config = readFileSync(join(home, 'airflow.cfg'), 'utf8')
  for (const line of ['adopt --yes', `import finish airflow-db --airflow-home ${home} --remove --yes`])
    expect(await runPlenum(line.split(' '), { cwd, env })).toMatchObject({ status: 0 })
  // If SQLite's side files were committed, it would apply them to a teammate's database.
  expect(readdirSync(home).filter((name) => name.startsWith('airflow.db'))).toEqual(['airflow.db'])
  expect([readFileSync(join(home, 'airflow.cfg'), 'utf8'), filesOf(cwd)['.env']]).toEqual([config, ''])
  const code = `import os; from airflow.models import Variable
print("got", *map(Variable.get, ["gate_token", "GATE_TOKEN", "row_token"]), os.environ["PIT_TOKEN"])`
  const { stdout, stderr } = await runPlenum(['run', '--', python, '-c', code], { cwd, env })
  expect(stdout, stderr).toContain('got kanary-1 kanary-1 kanary-row kanary-2')
})

const HIDDEN = 'assert any(name.endswith("_GATE_TOKEN") for name in os.environ)'

it('with --airflow, reverts the edits if a DAG no longer loads', async () => {
  const files = { ...SMALL, 'dags/pit.py': dagWith('1', HIDDEN), 'dags/ore.py': dagWith('1', '', 'ore') }
  const folder = project(files)
  const { adopted, left } = await adopt(folder, { ...YES, airflow: pythonOf('3.4') })
  expect([adopted, filesOf(folder)]).toEqual([false, files])
  expect(left).toMatchObject([{ kind: 'proof', text: expect.stringContaining('no longer loaded: pit') }])
})

it('with --airflow, says that no DAG loads', async () => {
  const folder = project({ ...SMALL, 'dags/pit.py': dagWith('1', 'import absent') })
  const options = { ...YES, airflow: pythonOf('3.4') }
  const step = expect.objectContaining({ kind: 'proof', text: expect.stringContaining('did not load any DAGs') })
  expect((await adopt(folder, options)).notes).toContainEqual(step)
  expect((await adopt(folder, options)).left).toEqual([step])
})

it('with --airflow, finds the mounted DAGs and reports a file that was already broken', async () => {
  const folder = project({
    '.env': SMALL['.env'],
    'compose.yaml': `${SMALL['compose.yaml']}    volumes: [./pipeline:/opt/airflow/dags]\n`,
    'pipeline/pit.py': dagWith('1', 'assert Variable.get("GATE_TOKEN") == Variable.get("gate_token")'),
    'pipeline/ore.py': dagWith('1', 'import absent', 'ore'),
  })
  const { adopted, proof, notes } = await adopt(folder, { ...YES, airflow: pythonOf('3.4') })
  expect([adopted, proof?.dags]).toEqual([true, { loaded: 1, broken: ['pipeline/ore.py'] }])
  expect(notes.at(-1)).toMatchObject({ kind: 'defect', text: expect.stringContaining('pipeline/ore.py') })
})
