/** Tests that adopt moves only secrets, to everyone who had them, and reports the rest truthfully. */
import { basename } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import {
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
import { adoptAssumingTrial as adopt } from '../../support/assumed-trial.helper.ts'
import { ASTRO, HUB } from './projects.helper.ts'

useProjects()

const SECRET = 'kanary-7f3k9q2m'
const KEY = `{"private_key": "${SECRET}"}`
const BASE = { '.gitignore': '.env\n', '.env': `BUOY_TOKEN=${SECRET}\n`, 'compose.yaml': SMALL['compose.yaml'] }
const more = (lines: string) => ({ 'compose.yaml': `${BASE['compose.yaml']}${lines}\n` })

async function plan(files, options = {}) {
  const done = await adopt(project({ ...BASE, ...files }), { ...YES, dryRun: true, ...options })
  expect(JSON.stringify(done)).not.toContain(SECRET)
  return done
}

async function adopted(files) {
  const folder = project({ ...BASE, ...files })
  await adopt(folder, { ...YES, skip: ['database'] })
  const after = filesOf(folder)
  expect(JSON.stringify(after)).not.toContain(SECRET)
  return { after, listed: Object.values(parse(after['plenum.yaml']).projects)[0].env_vars }
}

it.each([`'${SECRET} \${X} "z" #'`, `'${SECRET}$HOME'`, `'$(${SECRET}'`, `${SECRET}{{x`])(
  'moves the password %s, which only looks like a reference',
  async (value) => {
    const { after, listed } = await adopted({ '.env': `BUOY_TOKEN=${value}\n` })
    expect([after['.env'], Object.keys(listed)]).toEqual(['', ['BUOY_TOKEN']])
  },
)

it.each(["'${OTHER}'", "'Bearer {{ var.value.token }}'", "'$(cat /run/secrets/buoy)'"])(
  'does not take the reference %s for a secret',
  async (value) => {
    expect((await plan({ '.env': `BUOY_TOKEN=${value}\n` })).secrets.total).toBe(0)
  },
)

it('leaves the time zone and the locale in the file, even if plenum.yaml lists them', async () => {
  const early = 'TZ=Europe/Berlin\nLANG=de_DE.UTF-8\n'
  const names = ['TZ', 'LANG', 'ZONE'].map((name) => `${name}: { external: true }`)
  const { after } = await adopted({
    '.env': `${BASE['.env']}ZONE=north\n${early}`,
    'plenum.yaml': `version: 1
hub: buoy
airflow: { version: "3.3", provider: "4.8" }
projects:
  buoy:
    env_vars: { ${names} }
`,
  })
  expect(after['.env']).toBe(early)
})

it('leaves settings and Python as they are', async () => {
  const settings =
    'AIRFLOW_VAR_BUCKET=scratch\nAIRFLOW_CONN_AWS=aws://\nAIRFLOW_CONN_DB=postgres://airflow:airflow@db\n'
  const dag = dagWith('print(os.environ.get("BUOY_TOKEN"), TOP)', 'TOP = Variable.get("bucket")')
  const { after } = await adopted({
    '.env': BASE['.env'] + settings,
    'dags/a.py': dag,
    'variables.json': `{\n  "zone": "north",\n  "gate_token": "${SECRET}"\n}\n`,
  })
  expect([after['.env'], after['dags/a.py'], JSON.parse(after['variables.json'])]).toEqual([
    settings,
    dag,
    { zone: 'north' },
  ])
  expect(after['plenum.yaml']).not.toMatch(/bucket|zone/)
})

it.each([
  ['shares the env file', 'image: postgres, env_file: .env', ['airflow', 'other']],
  ['only mounts the project', 'image: node, command: serve, volumes: [".:/site"]', undefined],
  [
    'runs code that loads the env file',
    'image: python, command: python job.py, volumes: [".:/app"]',
    ['airflow', 'other'],
  ],
  ["has Airflow's image but runs dbt", `${IMAGE}, entrypoint: dbt run, env_file: .env`, ['airflow', 'other']],
  ['runs a command of Airflow', `${IMAGE}, command: bash -c "airflow db migrate", env_file: .env`, undefined],
])('delivers as before if another service %s', async (_, service, to) => {
  const { listed } = await adopted({ ...more(`  other: { ${service} }`), 'job.py': 'load_dotenv()\n' })
  expect(listed.BUOY_TOKEN).toEqual({ external: true, to })
})

it("keeps giving a connection's variable to another container, or leaves it without the trial", async () => {
  const files = {
    ...more('  other: { image: shop, env_file: .env }'),
    '.env': `AIRFLOW_CONN_SEA=ftp://u:${SECRET}@h\n`,
  }
  expect((await adopted(files)).listed.AIRFLOW_CONN_SEA.to).toEqual(['other'])
  const { secrets, vault } = await plan(files, { skip: ['proof'] })
  expect([secrets.moved, vault.includes('connection:sea')]).toEqual([[], false])
})

it('moves a key file with a relative path that other services share', async () => {
  const env = 'GOOGLE_APPLICATION_CREDENTIALS=./keys/gcp.json\n'
  const others = `  init: { ${IMAGE}, command: db migrate, env_file: .env }\n  db: { image: postgres, env_file: .env }`
  const { after, listed } = await adopted({
    ...more(`    volumes: [./keys:/opt/airflow/keys]\n${others}`),
    '.env': env,
    'keys/gcp.json': KEY,
  })
  expect([after['.env'], listed.GOOGLE_APPLICATION_CREDENTIALS]).toEqual([env, { external: true, as: 'file' }])
})

it.each([
  ['a connection', { '.env': 'GCP=/k/gcp.json\nAIRFLOW_CONN_G=gcp://?key_path=/k/gcp.json\n' }],
  ['code', { 'k/job.py': 'open("/k/gcp.json")' }],
])('keeps a key file that %s names', async (_, files) => {
  const { secrets } = await plan({
    ...more('    volumes: [./k:/k]'),
    '.env': 'GCP=/k/gcp.json\n',
    'k/gcp.json': KEY,
    ...files,
  })
  expect(secrets.stayed).toMatchObject([{ name: 'k/gcp.json', why: expect.stringContaining('names the file') }])
})

it.each([
  ['', 1],
  ['    entrypoint: [tini, --, airflow]', 0],
  ['    volumes: [./begin:/entrypoint]', 0],
])("moves Airflow's keys only with the official entry point: %j", async (line, count) => {
  const { secrets } = await plan({ ...more(line), '.env': `AIRFLOW__API__SECRET_KEY=${SECRET}\n` })
  expect([secrets.total, secrets.moved.length]).toEqual([1, count])
})

it('lists the other readers before it asks, and serves a name that only they use', async () => {
  const files = {
    'compose.yaml': `services:\n  scheduler: { ${IMAGE}, environment: { API_TOKEN: $BUOY_TOKEN } }\n`,
    Makefile: 'include .env\n',
    'ops/a b.sh': 'curl -H "$BUOY_TOKEN"\n',
    'ops/read.py': 'dotenv_values()\n',
    '.github/workflows/dbt.yml': 'env: { BUOY_TOKEN: own }\n',
    'ops/other.py': '# BUOY_TOKEN\n',
  }
  const { text } = await plenumIn(project({ ...BASE, ...files }), 'adopt', '--dry-run')
  expect(text).toMatch(
    /use:\n +Makefile +plenum exec -- make\n.*plenum exec -- bash 'ops\/a b.sh'\n.*read.py +\(no command.*\nTo keep/,
  )
  expect((await adopted(files)).listed.BUOY_TOKEN).toEqual({ env_var: 'API_TOKEN', to: [] })
})

it("gives Astro's parse the variables, and advises no command that needs a remote Vault", async () => {
  const done = await adopt(project({ ...ASTRO, '.env': BASE['.env'] }), { ...YES, dryRun: true })
  expect(done.readers).toMatchObject([
    { command: expect.stringMatching(/BUOY_TOKEN.*plenum exec -- astro dev parse --env/) },
  ])
  expect(JSON.stringify(done)).not.toContain('config astro')
})

it("writes Astro's command for its subfolder", async () => {
  const files = Object.entries({ ...ASTRO, '.env': BASE['.env'] }).map(([path, text]) => [`sky/${path}`, text])
  const { readers } = await adopt(project(Object.fromEntries(files)), { ...YES, dryRun: true })
  expect(readers[0].command).toMatch(/^cd sky; .*--env \.\.\/\.plenum\/astro\.env$/)
})

it("leaves a host script's secret although airflow-init mounts the project", async () => {
  const compose = `services:\n  scheduler: { ${IMAGE} }\n  init: { ${IMAGE}, command: version, volumes: [".:/sources"] }\n`
  const { secrets } = await plan({ 'compose.yaml': compose, 'job.py': 'load_dotenv()\n' })
  expect(secrets.stayed).toMatchObject([{ why: 'Compose gives it to no container' }])
})

it('withholds a variable from a worker by name, so that later ones reach it', async () => {
  const { after } = await adopted(more(`  worker: { ${IMAGE}, command: celery worker }`))
  expect(parse(after['compose.yaml']).services.worker.environment.PLENUM_SKIP_ENV_VARS).toBe('BUOY_TOKEN')
})

it('keeps a key file whose path code saves in a connection', async () => {
  const files = {
    '.env': 'GCP=/k/gcp.json\n',
    'k/gcp.json': KEY,
    'k/a.py': 'session.add(Connection(extra=os.environ["GCP"]))',
  }
  const { secrets } = await plan({ ...more('    volumes: [./k:/k]'), ...files })
  expect(secrets.stayed).toMatchObject([{ why: 'k/a.py may save its path in a connection' }])
})

it("counts the token of a service's URL as local", async () => {
  const { secrets } = await plan({
    ...more('  gate: { image: shop }'),
    '.env': `API='{"url": "http://gate:80", "token": "${SECRET}"}'\n`,
  })
  expect([secrets.total, secrets.outside.total]).toEqual([1, 0])
})

it('counts outside and local secrets apart, wherever their files are', async () => {
  const beside = `../${basename(project({ 'team.env': 'TUG_TOKEN=kanary-5t6y8u0w\n', 'gcp.json': '{"private_key": "kanary-1q2w3e"}' }))}`
  const { secrets } = await plan({
    ...more(`  app: { image: shop, env_file: [.env, ${beside}/team.env], volumes: ["${beside}/gcp.json:/g.json"] }
  db: { image: postgres, environment: { POSTGRES_PASSWORD: local-4r5t6y } }`),
    'app.conf': 'sea_password = kanary-9o8i7u\n',
  })
  expect(secrets).toMatchObject({ total: 5, moved: ['BUOY_TOKEN'], outside: { total: 4, moved: 1, inPrivateFiles: 1 } })
})

it.each([SECRET, 'seahorse'])('does not count %s as gone while another name has it', async (value) => {
  const { secrets } = await plan({ '.env': `SEA_PASSWORD=${value}\n`, 'ops/.env': `OLD=${value}` })
  expect(secrets.moved).toEqual([])
})

it('records no compose line that has a secret', async () => {
  const { after } = await adopted({
    '.env': 'HOST=sea\n',
    'compose.yaml': composeWith(`SEA_URL: ftp://u:${SECRET}@\${HOST}`),
  })
  expect(after['plenum.yaml']).not.toContain('SEA_URL was')
})

it('ends with a summary of one screen', async () => {
  const lookups = Array.from({ length: 30 }, (_, index) => `Variable.get("v${index}")`).join('\n')
  const { text } = await plenumIn(
    project({ ...HUB, 'dags/many.py': dagWith(lookups) }),
    'adopt',
    '--yes',
    '--backend=plenum',
    '--skip',
    'database',
  )
  expect(text).toMatch(/has notes on .*entries without a value[^]*Found no secrets for outside/)
  expect(text.slice(text.indexOf('\nChanged')).trim().split('\n').length).toBeLessThanOrEqual(24)
})

const PASSED = `services:\n  scheduler: { ${IMAGE}, environment: { A_TOKEN: $BUOY_TOKEN, AIRFLOW_CONN_SEA: "ftp://u:$BUOY_TOKEN@h" } }\n`

it.each([
  [{ 'compose.yaml': PASSED, '.env.prod': 'BUOY_TOKEN=kanary-prod-1\n' }, '--env-file .env.prod'],
  [{ 'compose.yaml': PASSED, 'README.md': 'docker compose --env-file .env.prod up\n' }, 'README.md gives Compose'],
  [
    { 'compose.yaml': `${PASSED}  app: { image: shop, env_file: a.env }\n`, '.env': '', 'a.env': BASE['.env'] },
    'another line',
  ],
])('keeps the lines that --env-file may fill (%#)', async (files, why) => {
  const { secrets, vault, findings } = await plan(files)
  expect(findings.map(({ code }) => code)).not.toContain('import-collision')
  expect(vault.filter((one) => /^(?:secret|connection):/.test(one))).toEqual([])
  expect(secrets.stayed[0].why).toContain(why)
})

it("follows --env-file from a subfolder to the root's .env", async () => {
  const folder = project({
    '.env': BASE['.env'],
    'docker/compose.yaml': PASSED,
    Makefile: 'up:\n\tcd docker && docker compose --env-file ../.env up\n',
  })
  const { secrets, next } = await adopt(folder, { ...YES, skip: ['database'] })
  expect([secrets.moved, next.at(-1)]).toEqual([['BUOY_TOKEN'], 'docker compose --env-file ../.env up -d --build'])
})
