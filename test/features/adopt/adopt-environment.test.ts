/** Tests which secrets in Airflow's environment adopt plans to move, and what it says about the others. */
import { expect, it } from 'vitest'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import {
  commit,
  composeWith,
  dagWith,
  filesOf,
  IMAGE,
  plenumIn,
  project,
  SMALL,
  useProjects,
  YES,
} from '../../support/adopt.helper.ts'

useProjects()

const DRY = { ...YES, dryRun: true }
const SECRET = 'kanary-7f3k9q2m'
const BASE = {
  '.gitignore': '.env\n',
  '.env': `BUOY_TOKEN=${SECRET}\nLOG_LEVEL=info\n`,
  'compose.yaml': SMALL['compose.yaml'],
  'dags/settings.py': 'import os\nclass Buoy:\n    token = os.environ["BUOY_TOKEN"]\n',
}
const withService = (lines: string) => ({ 'compose.yaml': `${BASE['compose.yaml']}  other:\n    ${lines}\n` })

async function plan(files: Record<string, string>, options = {}) {
  const done = await adopt(project({ ...BASE, ...files }), { ...DRY, ...options })
  expect(JSON.stringify(done)).not.toContain(SECRET)
  return { ...done, diff: (path: string) => done.files.find((one) => one.path === path)?.diff ?? '' }
}

it('moves the secret, and leaves the code, the setting and the sample', async () => {
  const { secrets, files, diff } = await plan({ '.env.example': 'BUOY_TOKEN=\nLOG_LEVEL=info\n' })
  expect(secrets).toEqual({
    total: 1,
    removed: ['BUOY_TOKEN'],
    remaining: [{ path: '.env', names: ['LOG_LEVEL'] }],
    outside: { total: 1, moved: 1, inPrivateFiles: 0 },
    moved: ['BUOY_TOKEN'],
    stayed: [],
    rotate: [],
  })
  expect(files.map(({ path }) => path)).toEqual(['.env', 'compose.yaml', 'plenum.yaml'])
  expect(diff('.env').split('\n').slice(3)).toEqual(['-BUOY_TOKEN=…'])
  expect(diff('plenum.yaml')).toContain('BUOY_TOKEN: { external: true }')
})

it.each([
  ['a database that shares the file', withService('image: postgres:16\n    env_file: .env')],
  ['an unknown image that shares the file', withService('image: acme/app\n    env_file: .env')],
  [
    'code that loads the file',
    {
      '.env': '',
      'dags/.env': BASE['.env'],
      'dags/a.py': 'load_dotenv()\n',
      'compose.yaml': `${BASE['compose.yaml']}    volumes: [./dags:/opt/airflow/dags]\n`,
    },
  ],
  [
    'another name in .env',
    {
      '.env': `KEY=${SECRET}\nURL=https://u:\${KEY}@h\n`,
      'compose.yaml': `services:\n  scheduler:\n    ${IMAGE}\n    environment:\n      BUOY_TOKEN: \${URL}\n`,
    },
  ],
  [
    'a key file that git ignores by name',
    {
      '.gitignore': '.env\ngcp.json\n',
      '.env': 'GOOGLE_APPLICATION_CREDENTIALS=/gcp.json\n',
      'gcp.json': `{"private_key": "${SECRET}"}`,
      'compose.yaml': `${BASE['compose.yaml']}    volumes: [./gcp.json:/gcp.json]\n`,
    },
  ],
  [
    'a constant with its name',
    { 'dags/settings.py': dagWith('print(len(BUOY_TOKEN))', 'BUOY_TOKEN = os.environ["BUOY_TOKEN"]') },
  ],
])('leaves no copy with %s', async (_, files) => {
  const { secrets } = await plan(files)
  expect([secrets?.stayed, secrets?.moved.length]).toEqual([[], secrets?.total])
  expect(secrets?.total).toBeGreaterThan(0)
})

it.each([
  [
    'a command uses it',
    withService('image: redis:7\n    command: redis-server --requirepass ${BUOY_TOKEN}'),
    'compose.yaml uses it',
  ],
  [
    'the entry point reads it',
    { 'compose.yaml': `${BASE['compose.yaml']}    entrypoint: /start.sh\n`, 'start.sh': 'login "$BUOY_TOKEN"\n' },
    'start.sh names it',
  ],
  [
    'a start script imports its reader',
    {
      'compose.yaml': `${BASE['compose.yaml']}    command: sh -c "python seed.py && airflow scheduler"\n`,
      'seed.py': 'from settings import Buoy\n',
    },
    'dags/settings.py names it',
  ],
  [
    'the shell can override it',
    { '.env': '', 'compose.yaml': composeWith(`BUOY_TOKEN: \${BUOY_TOKEN:-${SECRET}}`) },
    'in the shell',
  ],
  [
    'the build reads the file',
    {
      'compose.yaml': 'services:\n  scheduler:\n    build: .\n    command: scheduler\n    env_file: .env\n',
      Dockerfile: 'FROM apache/airflow:3.3.2\nCOPY .env .\nRUN . ./.env && \\\n  login "$BUOY_TOKEN"\n',
    },
    'Dockerfile uses it',
  ],
  ['its name is reserved', { '.env': `PIP_INDEX_URL=https://u:${SECRET}@index\n` }, 'affects how programs start'],
  ['a copy is in a document', { 'NOTES.md': `use ${SECRET}\n` }, 'a copy remains'],
  ['it is written in code', { '.env': '', 'dags/settings.py': `API_TOKEN = "${SECRET}"\n` }, 'written in code'],
])('names a secret that stays because %s', async (_, files, why) => {
  const { secrets } = await plan(files)
  expect([secrets?.moved, secrets?.stayed]).toMatchObject([[], [{ why: expect.stringContaining(why) }]])
})

it('leaves a secret in a file that Compose may get from a flag, and guesses no reason', async () => {
  const { secrets } = await plan({
    '.env': '',
    '.env.team': BASE['.env'],
    'up.sh': 'docker compose --env-file .env.team up\n',
  })
  expect(secrets).toMatchObject({ moved: [], stayed: [{ where: ['.env.team:1'], why: '' }] })
})

it('moves a secret from a file that a program loads, and lists that program', async () => {
  const { secrets, readers } = await plan({
    '.env': '',
    'compose.yaml': `${BASE['compose.yaml']}    volumes: [./dags:/opt/airflow/dags]\n`,
    'dags/config.env': BASE['.env'],
    'dags/job.py': 'load_dotenv("config.env")\n',
    'dags/a.py': 'subprocess.run(["python", "job.py"], env={"A": os.environ["A"]})',
  })
  expect(secrets?.moved).toEqual(['BUOY_TOKEN'])
  expect(readers).toContainEqual({ path: 'dags/job.py', command: 'plenum exec -- python dags/job.py' })
})

it('counts a token under a name that says nothing, but no list of names, package or empty string', async () => {
  const { secrets } = await plan({
    '.env': 'APIFY=api-6pou7xd27u41\nSTAGE=blue-green-2024\n',
    'compose.yaml': `${BASE['compose.yaml']}    environment:\n      - AIRFLOW__CORE__FERNET_KEY=''\n`,
    'web/package.json': '{ "dependencies": { "jsonwebtoken": "^9.0.2" } }\n',
    'dags/a.py': 'NAMES = ("SF_PASSWORD", "SF_TOKEN_2")\n',
  })
  expect(secrets).toMatchObject({ total: 1, moved: ['APIFY'] })
})

it('delivers nothing new to an Airflow that this run does not connect, because there would be no trial', async () => {
  const folder = project(BASE)
  await adopt(folder, { ...YES, skip: ['proof'] })
  const { secrets } = await adopt(folder, { ...DRY, skip: ['wiring'] })
  expect(secrets?.stayed).toMatchObject([{ why: 'adopt cannot change how this Airflow is started' }])
})

it('lists a secret to rotate if the committed sample has its value', async () => {
  const folder = project({ ...BASE, '.env.example': BASE['.env'] })
  commit(folder)
  expect((await adopt(folder, DRY)).secrets).toMatchObject({
    stayed: [{ where: ['.env.example:1'] }],
    rotate: ['BUOY_TOKEN'],
  })
})

it('honours --except', async () => {
  expect((await plan({}, { except: ['BUOY_*'] })).secrets?.stayed).toMatchObject([
    { name: 'BUOY_TOKEN', where: ['.env:1'] },
  ])
})

it('gives the variable only to the services that had it, and keeps their PYTHONPATH', async () => {
  const compose = `${composeWith('PYTHONPATH: /opt/lib')}  web:\n    ${IMAGE}\n    command: api-server\n`
  const { diff } = await plan({ 'compose.yaml': compose })
  expect(diff('compose.yaml')).toContain('/opt/lib:/run/plenum')
  expect(diff('compose.yaml').match(/PLENUM_SKIP_ENV_VARS.*/g)).toEqual(['PLENUM_SKIP_ENV_VARS: "*"'])
})

it("takes the variable from a connection's field instead of storing the value twice", async () => {
  const { vault, diff } = await plan({ 'compose.yaml': composeWith('AIRFLOW_CONN_BUOY: ftp://me:${BUOY_TOKEN}@buoy') })
  expect(vault.filter((one) => /^(?:secret|connection):/.test(one))).toEqual(['connection:buoy'])
  expect(diff('plenum.yaml')).toContain('BUOY_TOKEN: { connection: buoy, field: password }')
})

it('leaves a variable that is no secret in its file, and moves a token under a name that says nothing', async () => {
  const lines = 'AIRFLOW_VAR_STAGE: production\n      AIRFLOW_VAR_THING: kanary-6pou7xd27u41'
  const folder = project({ 'compose.yaml': composeWith(lines), '.env': '' })
  expect((await adopt(folder, YES)).adopted).toBe(true)
  expect(filesOf(folder)['plenum.yaml']).toMatch(
    /variables:\n +thing: \{ external: true \} # plenum: case-insensitive\n$/,
  )
  expect(filesOf(folder)['compose.yaml'].match(/AIRFLOW_VAR_.*/g)).toEqual(['AIRFLOW_VAR_STAGE: production'])
  await plenumIn(folder, 'apply', '--yes')
  expect(await plenumIn(folder, 'plan')).toMatchObject({ status: 0, text: expect.stringMatching(/no changes/i) })
})

it('lists committed secrets, CI jobs and programs outside Airflow', async () => {
  const folder = project({
    ...BASE,
    '.gitignore': '',
    'scripts/report.py': 'load_dotenv()\nos.environ["BUOY_TOKEN"]\n',
    '.github/workflows/ci.yml':
      'jobs:\n  lint:\n    steps: [run: ruff]\n  smoke:\n    steps: [run: docker compose up]\n',
  })
  commit(folder)
  const { secrets, notes, readers } = await adopt(folder, DRY)
  expect(secrets?.rotate).toEqual(['BUOY_TOKEN'])
  expect(notes.filter(({ kind }) => kind === 'deployment')).toMatchObject([
    { text: expect.stringContaining('.github/workflows/ci.yml'), commands: ['plenum up'] },
  ])
  expect(readers).toContainEqual({ path: 'scripts/report.py', command: 'plenum exec -- python scripts/report.py' })
})

it('is not adopted if Airflow cannot be asked and no secret moved', async () => {
  const folder = project(BASE)
  const { status, text } = await plenumIn(folder, 'adopt', '--yes')
  expect(status).toBe(1)
  expect(text).toMatch(/Not adopted:\n.*could not be asked[^]*0 of 1 secret [^]*BUOY_TOKEN \(\.env:1\)/)
  expect(filesOf(folder)).toEqual(BASE)
})
