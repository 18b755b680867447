/** Tests `plenum adopt` on common project layouts: Astro, monorepos and multiple compose files. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { undoAdoption } from '../../../src/features/adopt/undo/undo.ts'
import {
  commit,
  composeWith,
  dagWith,
  EMPTY_KEY,
  filesOf,
  idsOf,
  IMAGE,
  plenumIn,
  project,
  SMALL,
  useProjects,
  YES,
} from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'
import { ASTRO, HUB } from './projects.helper.ts'

useProjects()

const QUICK = { ...YES, skip: ['proof'] } as const
/** Without a trial, the user must confirm that a custom image sets no PYTHONPATH. */
const UNASKED = { backend: 'plenum' }
const DRY = { ...YES, dryRun: true }
const yamlOf = (folder: string, path: string) => parse(filesOf(folder)[path] ?? '', { merge: true })
const pathsOf = ({ files }: { files: readonly { path: string }[] }) => files.map(({ path }) => path)

it.each([
  ['astrocrpublic.azurecr.io/runtime:3.1-5', ['scheduler', 'dag-processor', 'api-server', 'triggerer']],
  ['quay.io/astronomer/astro-runtime:12.2.0', ['scheduler', 'webserver', 'triggerer']],
])('wires an Astro project on %s, and undoes that', async (image, services) => {
  const files = { ...ASTRO, Dockerfile: `FROM ${image}\n` }
  const folder = project(files)
  const done = await adopt(folder, { ...YES, ...UNASKED })
  expect([done.adopted, idsOf(done).toSorted()]).toEqual([true, ['connection:harbour', 'variable:TIDE_KEY']])
  const after = filesOf(folder)
  expect(Object.keys(yamlOf(folder, 'docker-compose.override.yml').services)).toEqual([...services, 'openbao'])
  expect(Object.values(after).join()).not.toContain('kanary')
  expect(yamlOf(folder, 'airflow_settings.yaml').airflow).toMatchObject({ connections: [], pools: [{ pool_slot: 2 }] })
  expect([after['.dockerignore'], after['requirements.txt']]).toEqual([
    '.plenum\n',
    expect.stringContaining('hashicorp'),
  ])
  expect((await adopt(folder, YES)).status).toBe('unchanged')
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual(files)
})

it('adopts a hub that builds its dev server, and lists what the repository is missing', async () => {
  const folder = project(HUB)
  const { status, text } = await plenumIn(folder, 'adopt', '--yes', '--backend', 'plenum')
  expect([status, text.split('\n').length < 70], text).toEqual([0, true])
  const ending = text.slice(text.indexOf('\nAdopted.\n'))
  const notes = (await plenumIn(folder, 'adopt', '--dry-run', '--all')).text
  expect(notes).toMatch(/Dockerfile does not exist[^]*env_file \.\.\/elsewhere\/\.env does not exist/)
  expect(notes).toContain('plenum add connection project_trading_broker --project trading')
  expect(notes).toContain('plenum add connection market_analysis_feed --project market_analysis')
  expect(notes).toContain('plenum add variable exchange_key')
  expect(ending).toMatch(/docker compose up -d --build\n[^]*no secrets for outside[^]*1 of 3 local/)
  expect(Object.keys(yamlOf(folder, 'plenum.yaml').projects).toSorted()).toEqual([
    'analytics',
    'market_analysis',
    'shared',
    'trading',
  ])
  const { services } = yamlOf(folder, 'docker-compose.yml')
  const wired = Object.keys(services).filter((name) => JSON.stringify(services[name]).includes('/run/plenum'))
  expect([services.vault, wired]).toEqual([undefined, ['airflow-webserver', 'airflow-scheduler', 'airflow-init']])
})

it.each([
  ['one team', { 'dags/sql/q.py': '', 'dags/pit.py': dagWith('Variable.get("gate_token")') }, undefined],
  [
    'a folder for each team',
    { 'dags/mine/a.py': dagWith('Variable.get("gate_token")'), 'dags/quay/b.py': dagWith('1') },
    'mine',
  ],
])('names the project of a repository with %s', async (_, code, name) => {
  const folder = project({ '.env': 'AIRFLOW_VAR_GATE_TOKEN=kanary\n', 'compose.yaml': SMALL['compose.yaml'], ...code })
  await adopt(folder, QUICK)
  const { hub, projects } = yamlOf(folder, 'plenum.yaml')
  expect(projects).toEqual({ [name ?? hub]: { variables: { gate_token: { external: true } } } })
})

it('accepts a folder whose name contains -project', async () => {
  const files = Object.fromEntries(Object.entries(SMALL).map(([path, text]) => [`my-airflow-project/${path}`, text]))
  const folder = join(project(files), 'my-airflow-project')
  expect((await adopt(folder, QUICK)).adopted).toBe(true)
})

const IN_DOCKER = {
  'docker/.env': SMALL['.env'],
  'docker/compose.yaml': `${SMALL['compose.yaml']}    volumes: [../dags:/opt/airflow/dags]\n`,
  'dags/pit.py': SMALL['dags/pit.py'],
  'shop/compose.yaml': 'services:\n  shop: { image: "shop:1" }\n',
}

it('finds Airflow from the root of a monorepo, and points a user in the subfolder to the root', async () => {
  const folder = project(IN_DOCKER)
  commit(folder)
  const inside = await plenumIn(join(folder, 'docker'), 'adopt', '--yes')
  expect([inside.status, inside.text]).toEqual([
    1,
    expect.stringMatching(/Not adopted:\n {2}1\. .*\n +plenum adopt \.\. --file compose\.yaml\n$/),
  ])
  expect(filesOf(folder)).toEqual(IN_DOCKER)
  const done = await adoptAssumingTrial(folder, YES)
  expect([done.adopted, done.next]).toEqual([true, ['cd docker', 'docker compose up -d --build']])
  expect(filesOf(folder)['docker/.env']).not.toContain('kanary')
  expect(filesOf(folder)['docker/compose.yaml']).toContain('"../.plenum/compose/airflow"')
  expect((await adopt(join(folder, 'docker'), QUICK)).status).toBe('unchanged')
  await undoAdoption(join(folder, 'docker'), YES)
  expect(filesOf(folder)).toEqual(IN_DOCKER)
})

it('asks which of two Airflow projects to adopt, and accepts a compose file with any name', async () => {
  const folder = project({ 'a/compose.yaml': SMALL['compose.yaml'], 'b/compose.yaml': SMALL['compose.yaml'] })
  expect(await plenumIn(folder, 'adopt', '--yes')).toEqual({
    status: 1,
    text: expect.stringMatching(/plenum adopt a\n +plenum adopt b\n$/),
  })
  const named = project({ '.env': SMALL['.env'], 'stack.yml': SMALL['compose.yaml'] })
  expect((await adopt(named, QUICK)).next.at(-1)).toBe('docker compose -f stack.yml up -d --build')
  expect(filesOf(named)['.env']).not.toContain('kanary-1')
})

it('wires services that come from an override, or extend another one', async () => {
  const folder = project({
    ...SMALL,
    'compose.yaml': `${SMALL['compose.yaml']}  worker:\n    extends: scheduler\n`,
    'compose.override.yaml': `services:\n  triggerer:\n    ${IMAGE}\n    env_file: .env\n`,
  })
  const done = await adopt(folder, QUICK)
  expect([done.adopted, done.compared.services]).toEqual([true, ['scheduler', 'worker', 'triggerer']])
})

it("wires the override file if its tag replaces the base file's lines, and rejects !reset", async () => {
  const override = (line: string) => ({ ...SMALL, 'compose.override.yaml': `services:\n  scheduler:\n    ${line}\n` })
  const folder = project(override('volumes: !override\n      - ./dags:/opt/airflow/dags'))
  await adopt(folder, QUICK)
  expect(filesOf(folder)['compose.override.yaml']).toContain('target: "/run/plenum"')
  expect((await adopt(project(override('volumes: !reset []')), DRY)).left[0]?.text).toContain('!reset')
})

it('gives no credentials to a program that only shares settings, or to tests that disable the backend', async () => {
  const folder = project({
    'exporter/Dockerfile': 'FROM python:3.12\n',
    'compose.yaml': `x-common: &common
  ${IMAGE}
  environment: &env
    AIRFLOW__CORE__EXECUTOR: LocalExecutor
  volumes: [./dags:/opt/airflow/dags]
services:
  scheduler:\n    <<: *common
  worker:\n    ${IMAGE}\n    environment: *env
  exporter:\n    build: exporter\n    environment: *env
  tests:\n    <<: *common\n    entrypoint: pytest\n    environment:\n      <<: *env\n      AIRFLOW__SECRETS__BACKEND: ""
`,
  })
  const { exporter, tests } = yamlOf(folder, 'compose.yaml').services
  expect((await adopt(folder, QUICK)).compared.services).toEqual(['scheduler', 'worker'])
  expect(yamlOf(folder, 'compose.yaml').services).toEqual({
    scheduler: expect.anything(),
    openbao: expect.anything(),
    worker: expect.anything(),
    exporter,
    tests,
  })
})

it("keeps a dev server that another service's code uses, and does not wire over a backend that a script exports", async () => {
  const server = '  vault: { image: "hashicorp/vault:1.15" }\n'
  const folder = project({
    ...SMALL,
    'compose.yaml': SMALL['compose.yaml'] + server,
    'app/main.py': 'connect("http://vault:8200")\n',
  })
  await adopt(folder, QUICK)
  expect(filesOf(folder)['compose.yaml']).toContain(server)
  const compose = `${SMALL['compose.yaml']}    entrypoint: /start.sh\n`
  const exported = project({
    ...SMALL,
    'compose.yaml': compose,
    'start.sh': 'export AIRFLOW__SECRETS__BACKEND=own.Backend\n',
  })
  expect((await adopt(exported, DRY)).left[0]?.text).toContain('start.sh configures a secrets backend')
})

it('treats an included compose file as part of the file that includes it', async () => {
  const folder = project({
    'infra/compose.yaml': 'include: [airflow/compose.yaml]\n',
    'infra/airflow/compose.yaml': SMALL['compose.yaml'],
    'infra/airflow/.env': SMALL['.env'],
  })
  expect(await adopt(folder, QUICK)).toMatchObject({ adopted: true, next: expect.arrayContaining(['cd infra']) })
  const after = filesOf(folder)
  expect([after['infra/airflow/.env']?.includes('kanary-1'), after['infra/compose.yaml']]).toEqual([
    false,
    expect.stringMatching(/^include: \[airflow\/compose\.yaml\]\n[^]*"\.\.\/\.plenum\/compose\/openbao/),
  ])
  expect(after['infra/airflow/compose.yaml']).toContain('"../../.plenum/compose/airflow"')
  expect((await adopt(folder, QUICK)).status).toBe('unchanged')
})

it('writes no key to a .env that another service loads', async () => {
  const other = '  postgres: { image: "postgres:16", env_file: .env }\n'
  const folder = project({ '.env': 'TZ=UTC\n', 'compose.yaml': EMPTY_KEY + other })
  expect((await adopt(folder, QUICK)).adopted).toBe(true)
  expect(filesOf(folder)['.env']).toBe('TZ=UTC\n')
})

it("keeps Astro's override file from applying to a compose file next to it", async () => {
  const files = { ...ASTRO, 'docker-compose.yml': 'services:\n  warehouse: { image: "postgres:16" }\n' }
  const folder = project(files)
  expect((await adopt(folder, { ...QUICK, ...UNASKED })).adopted).toBe(true)
  expect(filesOf(folder)['.env']).toContain('COMPOSE_FILE=docker-compose.yml\n')
  expect((await adopt(folder, QUICK)).status).toBe('unchanged')
  const shared = project({
    ...files,
    'docker-compose.override.yml': 'services:\n  warehouse: { ports: ["5432:5432"] }\n',
  })
  expect((await adopt(shared, DRY)).left[0]?.text).toContain('Rename docker-compose.yml')
})

const built =
  'services:\n  scheduler:\n    build: { context: ., args: { TAG: slim-3.3.2 } }\n    command: airflow scheduler\n'
it.each([
  [
    'a requirements file that it installs',
    {
      Dockerfile: 'FROM python:3.12\nRUN pip install apache-airflow==3.3.2 -r deps/requirements.txt\n',
      'deps/requirements.txt': '',
    },
    ['deps/requirements.txt'],
  ],
  [
    'a separate requirements file for tests',
    {
      Dockerfile:
        'FROM apache/airflow:slim-3.3.2\nCOPY requirements-dev.txt requirements.txt ./\nRUN pip install -r requirements.txt\n',
      'requirements-dev.txt': '',
      'requirements.txt': '',
    },
    ['requirements.txt'],
  ],
  [
    'a requirements file that it only copies',
    { Dockerfile: 'FROM apache/airflow:slim-3.3.2\nCOPY requirements.txt .\n', 'requirements.txt': '' },
    ['Dockerfile'],
  ],
  ['a build argument', { Dockerfile: 'ARG TAG=3.3.2\nFROM apache/airflow:${TAG}\n' }, ['Dockerfile']],
  ['a slim image', { Dockerfile: 'FROM apache/airflow:slim-3.3.2\n' }, ['Dockerfile']],
  ['the official Airflow image', { Dockerfile: 'FROM apache/airflow:3.3.2\n' }, []],
])('adds the provider to a build with %s', async (_, files, edited) => {
  const paths = pathsOf(await adopt(project({ ...files, 'compose.yaml': built }), DRY))
  expect(paths).toEqual(['.dockerignore', ...edited, 'compose.yaml', 'plenum.yaml'].toSorted())
})

it('does not wire an image that may lack the provider until the user specifies its version', async () => {
  const compose = composeWith('AIRFLOW__CORE__EXECUTOR: LocalExecutor').replace(IMAGE, 'image: shop/etl:7')
  const folder = project({ ...SMALL, 'compose.yaml': compose })
  const refused = await adopt(folder, QUICK)
  expect([pathsOf(refused), refused.left[0]?.commands.at(-1)]).toEqual([
    [],
    'plenum adopt --allow-dirty --skip proof --provider VERSION',
  ])
  expect((await adopt(folder, { ...QUICK, ...UNASKED, provider: '4.5.0' })).adopted).toBe(true)
  expect(yamlOf(folder, 'plenum.yaml').airflow.provider).toBe('4.5.0')
  expect(await adopt(folder, QUICK)).toMatchObject({ adopted: true, status: 'unchanged' })
})

it('keeps .plenum out of a build that it cannot wire, even if the Dockerfile has its own ignore file', async () => {
  const files = {
    'dags/pit.py': dagWith('1'),
    Dockerfile: 'FROM apache/airflow:3.3.2\n',
    'Dockerfile.dockerignore': '',
  }
  const done = await adopt(project(files), DRY)
  expect([done.adopted, pathsOf(done)]).toEqual([false, ['.dockerignore', 'Dockerfile.dockerignore', 'plenum.yaml']])
})

it("lets a container's user read the credentials, but no other user on the host", async () => {
  const folder = project(SMALL)
  await adopt(folder, QUICK)
  const own = join(folder, '.plenum/credentials/dev/airflow')
  const modes = [own, `${own}/container`, `${own}/container/backend_kwargs.json`].map(
    (path) => statSync(path).mode & 0o777,
  )
  expect([modes, readdirSync(`${own}/container`)]).toEqual([
    [0o700, 0o755, 0o644],
    [
      'backend_kwargs.json',
      'ca.pem',
      'environment',
      'page_login.json',
      'plenum_airflow',
      'plenum_plugin-1.dist-info',
      'plugin.json',
      'wait_for_vault.py',
    ],
  ])
  expect(Object.values(filesOf(folder)).join()).not.toContain(folder)
})

it('prints a numbered list and exits with status 1 if it cannot wire Airflow, or 3 in a dry run', async () => {
  const folder = project({ '.env': SMALL['.env'], 'dags/pit.py': SMALL['dags/pit.py'] })
  expect([(await plenumIn(folder, 'adopt', '--dry-run')).status, existsSync(join(folder, '.plenum'))]).toEqual([
    3,
    false,
  ])
  const { status, text } = await plenumIn(folder, 'adopt', '--yes')
  expect([status, text]).toEqual([
    1,
    expect.stringMatching(
      /\nNot adopted:\n {2}1\. Airflow is not connected to Vault yet.*\n.*--skip wiring\n.*airflow config\n.*--wired\n\n0 of 2 secrets /,
    ),
  ])
  expect(text).not.toMatch(/Adopted\.|all results are the same|verified/)
  const skipped = await plenumIn(folder, 'adopt', '--yes', '--skip', 'wiring')
  expect(skipped).toEqual({
    status: 0,
    text: expect.stringContaining('Skipped: wiring. Airflow is not connected to Vault yet.'),
  })
})
