/** Tests how adopt gives project containers their secrets. */
import { existsSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { Project } from '../../../src/features/adopt/project/project.ts'
import { locateAirflow } from '../../../src/features/adopt/project/locate.ts'
import { addEnvFile } from '../../../src/features/adopt/env/wire-containers.ts'
import { commit, filesOf, IMAGE, plenumIn, project, useProjects, work, YES } from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { undoAdoption } from '../../../src/features/adopt/undo/undo.ts'

useProjects()

const QUICK = { ...YES, skip: ['proof'], allowDirty: true } as const
const [SECRET, OTHER] = ['kanary-7f3k9q2m', 'kanary-2b8x4w6z']
const APP = 'app: { build: app, environment: [API_TOKEN] }'
const compose = (...services: string[]): string =>
  `services:\n  scheduler:\n    ${IMAGE}\n${services.map((one) => `  ${one}\n`).join('')}`
const hub = (projects: string): string =>
  `version: 1\nhub: quay\nairflow: { version: "3.3", provider: "4.8", compose: true }\nenvironments:\n  dev: { vault: embedded }\nprojects:\n${projects}`
const listing = (name: string, to: string): string =>
  `  ${name}:\n    secrets:\n      keys: { external: true }\n    env_vars:\n      API_TOKEN: { secret: keys, to: [${to}] }\n`
const BASE = {
  '.gitignore': '.env\n',
  '.env': `API_TOKEN=${SECRET}\nLOG_LEVEL=info\n`,
  'app/Dockerfile': 'FROM python:3.12\nCOPY main.py .\n',
  'app/main.py': 'import os\nos.environ["API_TOKEN"]\n',
}
const TEAMS = {
  ...BASE,
  '.env': `CRANE_TOKEN=${SECRET}\n`,
  'app/.env': `TUG_PASSWORD=${OTHER}\nMODE=fast\n`,
  'dags/project_cranes/a.py': '',
  'dags/project_tugs/a.py': '',
  'compose.yaml': compose(
    'project-cranes:\n    build: app\n    environment:\n      API_TOKEN: ${CRANE_TOKEN}',
    'tugs:\n    build: app\n    env_file: app/.env',
  ),
}
const envFile = (folder: string, name: string): string => join(folder, '.plenum/compose/env', `${name}.env`)
const delivered = (folder: string): string[] =>
  ['project-cranes@cranes', 'tugs@tugs'].map((name) =>
    readFileSync(envFile(folder, name), 'utf8').replaceAll(/["'\n]/g, ''),
  )

async function plan(services: string[], files = {}) {
  const done = await adopt(project({ ...BASE, 'compose.yaml': compose(...services), ...files }), {
    ...YES,
    dryRun: true,
  })
  expect(JSON.stringify(done)).not.toContain(SECRET)
  return { ...done, diff: done.files.map(({ diff }) => diff).join('\n') }
}

it("moves each container's secrets to its project once, and undoes that", async () => {
  const folder = project(TEAMS)
  expect(await adoptAssumingTrial(folder, YES)).toMatchObject({ adopted: true, secrets: { total: 2, stayed: [] } })
  expect(JSON.stringify(filesOf(folder))).not.toContain('kanary')
  expect(parse(filesOf(folder)['plenum.yaml']).projects.tugs.env_vars).toEqual({
    TUG_PASSWORD: { external: true, to: ['tugs'] },
  })
  expect(delivered(folder)).toEqual([`API_TOKEN=${SECRET}`, `TUG_PASSWORD=${OTHER}`])
  expect(await adoptAssumingTrial(folder, YES)).toMatchObject({
    status: 'unchanged',
    findings: [],
    secrets: { total: 0 },
  })
  for (const place of [folder, project(filesOf(folder))])
    for (const line of ['doctor --no-tools', 'import compose compose.yaml --dry-run'])
      expect((await plenumIn(place, ...line.split(' '))).text).not.toMatch(/compose\/env|env_file|TUG_PASSWORD/)
  const access = (await plenumIn(folder, 'access', 'TUG_PASSWORD')).text
  expect([/project-tugs/.test(access), /airflow|cranes/.test(access)], access).toEqual([true, false])
  const outside = realpathSync(envFile(folder, 'tugs@tugs'))
  await undoAdoption(folder, YES)
  expect([filesOf(folder), existsSync(outside)]).toEqual([TEAMS, false])
})

it('keeps a newer value at the undo, and does not give it to Airflow', async () => {
  const folder = project(TEAMS)
  await adoptAssumingTrial(folder, YES)
  const set = await runPlenum(['set', 'API_TOKEN', '--yes'], {
    cwd: folder,
    env: { HOME: work },
    input: 'kanary-new-1',
  })
  expect(set.status, set.stderr).toBe(0)
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual({ ...TEAMS, '.env': expect.stringMatching(/^CRANE_TOKEN=.?kanary-new-1.?\n$/) })
})

it("fills a clone from each service's own variables", async () => {
  const [folder, clone] = [project(TEAMS), project(TEAMS)]
  await adoptAssumingTrial(folder, YES)
  commit(clone)
  for (const path of ['compose.yaml', 'plenum.yaml']) writeFileSync(join(clone, path), filesOf(folder)[path])
  commit(clone)
  expect(await runPlenum(['up'], { cwd: clone, env: { HOME: work } })).toMatchObject({ status: 0 })
  expect(delivered(clone)).toEqual(delivered(folder))
})

it.each([
  ['Airflow gets it too', ['  env_file: .env', APP], {}, 'external: true, to: [airflow, app]'],
  [
    'its code is mounted',
    ['app: { image: node, volumes: ["./app:/app"], env_file: .env }'],
    {},
    'external: true, to: [app]',
  ],
  [
    'two services share an anchor',
    ['app: &app\n    build: app\n    environment: [API_TOKEN]', 'job:\n    <<: *app'],
    {},
    'external: true, to: [app, job]',
  ],
  [
    'another project lists the name',
    [APP],
    { 'plenum.yaml': hub(`${listing('tugs', 'airflow')}  app:\n    variables:\n      mode: fast\n`) },
    'external: true, to: [app]',
  ],
  [
    'a stock image needs it',
    [APP, 'store: { image: postgres, environment: [API_TOKEN] }'],
    {},
    'external: true, to: [app, store]',
  ],
  ['the service is a built database', [APP.replace('app', 'postgres')], {}, 'external: true, to: [postgres]'],
  [
    "the service is Airflow's database",
    ['  environment:\n      AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: postgresql://app/airflow', APP],
    {},
    'external: true, to: [app]',
  ],
])('moves a secret if %s', async (_, services, files, item) => {
  const { secrets, diff } = await plan(services, files)
  expect(secrets).toMatchObject({ moved: ['API_TOKEN'], stayed: [] })
  expect(diff.replaceAll('","', ', ').replaceAll('"', '')).toContain(`API_TOKEN: { ${item} }`)
})

it.each([
  ['a command uses it', [APP, 'job: { build: app, command: run $API_TOKEN }'], {}, 'compose.yaml uses it'],
  [
    'the shell can set it',
    [`app: { build: app, environment: ["API_TOKEN=\${T:-${SECRET}}"] }`],
    { '.env': '' },
    'in the shell',
  ],
  ['a service extends its reader', [APP, 'job: { extends: app }'], {}, 'job would inherit'],
  [
    'its project lists the name for Airflow',
    [APP],
    { 'plenum.yaml': hub(listing('tugs', 'airflow')) },
    'already lists',
  ],
])('leaves a secret if %s', async (_, services, files, why) => {
  const { secrets, diff } = await plan(services, files)
  expect([secrets?.moved, secrets?.stayed[0]?.why]).toEqual([[], expect.stringContaining(why)])
  expect(diff).not.toContain('compose/env')
})

it('moves only one value of a name that two services have', async () => {
  const { secrets, diff } = await plan([APP, `job: { build: app, environment: { API_TOKEN: ${OTHER} } }`])
  expect(secrets).toMatchObject({
    moved: ['API_TOKEN'],
    stayed: [{ why: expect.stringContaining('different values') }],
  })
  expect(diff.match(/env\/\w+@/g)).toEqual(['env/app@'])
})

it('lists code that opens the env file, without a command', async () => {
  const { readers } = await plan([APP], { 'app/main.py': 'dotenv_values(".env")' })
  expect(readers).toEqual([{ path: 'app/main.py' }])
})

it("moves Airflow's secret although a container has another one of that name", async () => {
  const files = { 'app/.env': `API_TOKEN=${OTHER}\n` }
  const { secrets } = await plan(['  env_file: .env', 'app: { build: app, env_file: app/.env }'], files)
  expect(secrets).toMatchObject({ moved: ['API_TOKEN'], stayed: [{ where: ['app/.env:1'] }] })
})

it('wires the services that plenum.yaml lists, and remarks on an unknown one', async () => {
  const { diff, remarks } = await plan(['db:\n    image: postgres'], {
    'plenum.yaml': hub(listing('tugs', 'db, typo')),
  })
  expect(diff).toContain('./.plenum/compose/env/db@tugs.env')
  expect(remarks).toContainEqual({ where: 'typo', text: expect.stringContaining('no service typo') })
})

it.each([
  ['an inherited string', { 'compose.yaml': compose('job: &job\n    env_file: .env', 'app:\n    <<: *job') }],
  ['an alias', { 'compose.yaml': compose('job:\n    env_file: &files [.env]', 'app:\n    env_file: *files') }],
  [
    'its own anchor',
    { 'compose.yaml': compose('app:\n    env_file: &files\n      - .env', 'job:\n    env_file: *files') },
  ],
  ['an anchored string', { 'compose.yaml': compose('app:\n    env_file: &file .env', 'job:\n    env_file: *file') }],
  ['extends', { 'compose.yaml': compose('job: { env_file: .env }', 'app: { extends: job }') }],
  [
    'an included file',
    {
      'compose.yaml': `include: [app/compose.yaml]\n${compose()}`,
      'app/compose.yaml': 'services:\n  app: { build: . }\n',
    },
  ],
  [
    '!override',
    { 'compose.yaml': compose(APP), 'compose.override.yaml': 'services:\n  app:\n    env_file: !override [.env]\n' },
  ],
])('adds the env file to only one service with %s', (_, files) => {
  const folder = project({ ...BASE, ...files })
  const open = new Project(folder, locateAirflow(folder, YES)[0], YES)
  const before = open.containers()
  addEnvFile(open, 'app', 'app@tugs.env')
  expect(open.containers()).toMatchObject(
    before.map(({ name, envFiles }) => ({
      envFiles,
      plenumFiles: name === 'app' ? [envFile(folder, 'app@tugs')] : [],
    })),
  )
})

it('says which URL contains a moved secret, and not that the secret is still in a file', async () => {
  const done = await plan([
    '  environment: { AIRFLOW_VAR_GATE_TOKEN: "${API_TOKEN}" }',
    'app: { build: app, environment: { API_TOKEN: "${API_TOKEN}", DB_URL: "postgres://u:${API_TOKEN}@db/x" } }',
  ])
  expect(done.secrets.stayed).toEqual([])
  expect(JSON.stringify(done)).toMatch(/more than once[^"]*API_TOKEN, DB_URL/)
  expect(JSON.stringify(done)).not.toMatch(/still set|contains a copy/)
})

it("serves the project's program even if its image is based on a server's", async () => {
  const { diff } = await plan([APP], { 'app/Dockerfile': 'FROM redis:7\nCOPY main.py .\n' })
  expect(diff).toContain('env/app@')
})

it('warns before an undo takes away a variable that was listed by hand', async () => {
  const folder = project({
    'compose.yaml': compose('app: { image: shop }'),
    'plenum.yaml': hub(listing('tugs', 'app')),
  })
  await adopt(folder, QUICK)
  expect((await plenumIn(folder, 'adopt', '--undo', '--yes')).text).toContain('service app does not get API_TOKEN')
})
