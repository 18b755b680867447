/** The days after an adoption that moved environment variables: a trial that fails, a clone, the undo, and Astro. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { Fernet } from '../../src/airflow/index.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { project, useProjects } from '../support/adopt.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { userWith } from './user.helper.ts'

useProjects('real')
beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))

const COMMIT = 'git init -q; git add -A; git -c user.name=test -c user.email=test@example.com commit -qm change'
const FERNET_KEY = `${Buffer.from('the key of a small test project!').toString('base64url')}=`
const FILES = {
  '.gitignore': '.env\nkeys\n',
  '.env': 'BUOY_TOKEN=kanary-1\nGOOGLE_APPLICATION_CREDENTIALS=/keys/gcp.json\n',
  'keys/gcp.json': '{"private_key": "kanary-2"}',
  'compose.yaml': `services:
  scheduler:
    image: apache/airflow:3.4.1
    command: scheduler
    env_file: .env
    environment:
      AIRFLOW__CORE__FERNET_KEY: ${FERNET_KEY}
    volumes: [./keys/gcp.json:/keys/gcp.json, ./logs:/opt/airflow/logs/mounted]
`,
}
const SHOW = `docker compose run --rm -T --entrypoint python scheduler -c 'import airflow.configuration as c, os; print(
os.environ["BUOY_TOKEN"], open(os.environ["GOOGLE_APPLICATION_CREDENTIALS"]).read(), c.conf.get("core", "fernet_key"))'`

function start(files: Record<string, string>) {
  const user = userWith(project(files), `plenum-test-${randomBytes(4).toString('hex')}`)
  onTestFinished(() => user.remove())
  return { user, output: async (line: string) => (await user.run(line)).stdout.trim() }
}

it('adopts once, fills a clone, and undoes with the current value', async () => {
  const { user, output } = start(FILES)
  await user.run(`chmod 644 keys/gcp.json; ${COMMIT}; cp keys/gcp.json ../gcp.json`)
  expect(JSON.parse(await output('plenum adopt --yes --json')).secrets).toMatchObject({
    total: 3,
    stayed: [],
    rotate: ['AIRFLOW__CORE__FERNET_KEY'],
  })
  expect(await output('ls -d * keys/* 2>/dev/null || :')).toBe('compose.yaml\nkeys\nplenum.yaml')
  expect(JSON.parse(await output('plenum adopt --yes --allow-dirty --json')).status).toBe('unchanged')

  // The first `up` lacks a field, which the second one adds.
  const given = 'BUOY_TOKEN=kanary-clone plenum up >&2 || :; GOOGLE_APPLICATION_CREDENTIALS=../gcp.json'
  const inClone = `${COMMIT}; git clone -q . ../clone-$$; cd ../clone-$$; trap 'docker compose down -t 0; plenum down' EXIT`
  expect(
    await output(`${inClone}; ${given} plenum up >&2; if grep -q FERNET .env; then exit 1; fi; ${SHOW}`),
  ).toContain(`kanary-clone ${FILES['keys/gcp.json']} ${FERNET_KEY}`)

  await user.run(
    'printf kanary-new | plenum set BUOY_TOKEN --yes; echo LATE_TOKEN=kanary-3 >>.env; plenum adopt --yes; [ ! -s .env ]; plenum adopt --undo --yes',
  )
  expect((await output('cat .env')).split('\n').toSorted()).toEqual([
    'BUOY_TOKEN=kanary-new',
    'GOOGLE_APPLICATION_CREDENTIALS=/keys/gcp.json',
    'LATE_TOKEN=kanary-3',
  ])
  expect(await output('cat compose.yaml keys/gcp.json; stat -c %a keys/gcp.json')).toBe(
    `${FILES['compose.yaml']}${FILES['keys/gcp.json']}644`,
  )
})

it.each([
  ['secrets backend cannot be imported', ''],
  ['scheduler would not get the same BUOY_TOKEN', '--backend provider'],
])('reverts every edit if the %s', async (why, flags) => {
  const { user, output } = start({
    ...FILES,
    // No file that Plenum reads shows that this Python cannot load the module.
    'site/sitecustomize.py': 'import sys\nsys.path[:] = [one for one in sys.path if "plenum" not in one]\n',
    'compose.yaml': FILES['compose.yaml'].replace('volumes: [', '  PYTHONPATH: /site\n    volumes: [./site:/site, '),
  })
  await user.run(COMMIT)
  const failed = {
    code: 1,
    stderr: expect.stringMatching(`Not adopted:\n.*${why}[^]*0 of 2 secrets [^]*0 of 1 local`),
  }
  await expect(user.run(`plenum adopt --yes ${flags}`)).rejects.toMatchObject(failed)
  expect(await output('git status --porcelain; docker compose ps -aq; cat .env keys/gcp.json')).toBe(
    FILES['.env'] + FILES['keys/gcp.json'],
  )
})

it('runs the trial under a compose file with its own name and network, beside another project', async () => {
  const { 'compose.yaml': compose, ...others } = FILES
  const { user, output } = start({
    ...others,
    'docker-compose.yml': 'services:\n  shop:\n    image: none\n',
    'docker-compose.airflow.yml': `${compose}    networks: [inner]\nnetworks:\n  inner:\n`,
  })
  await user.run(COMMIT)
  const { secrets, compared } = JSON.parse(await output('plenum adopt --yes --json'))
  expect([secrets.stayed, compared.asked]).toEqual([[], ['scheduler']])
  await user.run('plenum adopt --undo --yes')
})

it("asks an Astro project's image, and leaves no container behind", async () => {
  const { user, output } = start({
    '.astro/config.yaml': 'project:\n  name: tides\n',
    '.env': 'BUOY_TOKEN=kanary-1\n',
    Dockerfile: 'FROM apache/airflow:3.4.1\nENV PYTHONPATH=/usr/local/airflow\n',
    'dags/tides.py': '',
  })
  const { secrets, compared } = JSON.parse(await output('plenum adopt --yes --skip database --json'))
  expect([secrets.moved, compared.asked]).toEqual([['BUOY_TOKEN'], expect.arrayContaining(['scheduler', 'triggerer'])])
  expect(await output('cat docker-compose.override.yml')).toContain('/usr/local/airflow:/run/plenum')
  expect(await output('docker ps -aq --filter name=^plenum-[0-9a-f]{16}')).toBe('')
  await user.run('plenum adopt --undo --yes; echo "services: { none: { image: none } }" >compose.yaml')
})

it("imports the rows that the API server encrypted with its container's own key", async () => {
  const { user, output } = start({
    'compose.yaml': `x-airflow: &airflow
  image: apache/airflow:3.4.1
  stop_grace_period: 0s
  environment:
    CONNECTION_CHECK_MAX_COUNT: "0"
    AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: postgresql+psycopg2://postgres:postgres@postgres/postgres
services:
  postgres:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: postgres }
    volumes: [./tables.sql:/docker-entrypoint-initdb.d/tables.sql:ro]
  scheduler: { <<: *airflow, command: "bash -c 'sleep infinity; airflow scheduler'" }
  api-server: { <<: *airflow, command: "bash -c 'sleep infinity; airflow api-server'" }
`,
    'tables.sql': readFileSync(join(import.meta.dirname, 'rows/tables.sql'), 'utf8'),
  })
  const token = new Fernet(sensitive(FERNET_KEY)).encrypt(sensitive('kanary-row'), { now: 0, iv: randomBytes(16) })
  await user.run(`chmod 644 tables.sql; ${COMMIT}; docker compose up -d
    until docker compose exec -T postgres pg_isready -h 127.0.0.1; do sleep 0.2; done
    printf '[core]\\nfernet_key = ${FERNET_KEY}\\n' | docker compose exec -T api-server sh -c 'cat >airflow.cfg'
    docker compose exec -T postgres psql -U postgres -c "INSERT INTO variable (key, val, is_encrypted) VALUES ('saved_token', '${token}', true)"
    plenum adopt --yes --skip proof`)
  expect(await output('plenum show saved_token --reveal')).toBe('kanary-row')
})
