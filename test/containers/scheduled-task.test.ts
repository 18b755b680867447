/**
 * Plenum's main job in real containers: adopt a compose project, run the commands that adopt prints, and let the
 * scheduler start a task that logs in to PostgreSQL. The two databases report the outcome, not Plenum.
 */
import { createHash, randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { waitUntil } from '../../src/base/system/wait-until.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'

const random = (bytes: number) => randomBytes(bytes).toString('hex')
const [FIRST, SECOND] = [`first-${random(8)}`, `second-${random(8)}`]

/** The secrets that `env-dags` reads from the environment, by the way in which it reads them. */
const READ = {
  constant: ['BUOY_TOKEN', `buoy-${random(8)}`],
  class: ['PIER_PASSWORD', `pier-${random(8)}`],
  subprocess: ['DBT_STORE_PASSWORD', `dbt-${random(8)}`],
  virtualenv: ['AWS_SECRET_ACCESS_KEY', `aws-${random(8)}`],
}
const PRIVATE_KEY = `key-${random(20)}`
const KEY_FILE = JSON.stringify({ type: 'service_account', private_key: PRIVATE_KEY })
const FERNET_KEY = `${randomBytes(32).toString('base64url')}=`
const JWT_SECRET = `jwt-${random(32)}`
const SECRETS = [FIRST, JWT_SECRET, PRIVATE_KEY, FERNET_KEY, ...Object.values(READ).map(([, value]) => value)]

const sha256 = (text: string) => createHash('sha256').update(text).digest('hex')
const copyOf = (file: string, to: string) =>
  `cat >${to}/${file} <<'END'\n${readFileSync(join(import.meta.dirname, 'env-dags', file), 'utf8')}END`

let user: User

const output = async (line: string) => (await user.run(line)).stdout.trim()
const airflowSql = (sql: string) => output(`docker compose exec -T postgres psql -U airflow -Atc "${sql}"`)
const warehouseSql = (sql: string) => output(`docker compose exec -T warehouse psql -U warehouse -Atc "${sql}"`)

/** Waits for the end of a task that starts from now on. `login` is the user that the warehouse saw, if any. */
async function nextTask() {
  const now = await airflowSql('SELECT now()')
  const row = await waitUntil({ waitMs: 300_000, intervalMs: 1000 }, () =>
    airflowSql(`SELECT run_id, run_type, t.state FROM task_instance t JOIN dag_run USING (run_id)
      WHERE t.dag_id = 'visit' AND t.start_date > '${now}' AND t.state IN ('success', 'failed') ORDER BY t.start_date LIMIT 1`),
  )
  if (row === '') throw new Error(`no task finished:\n${await output('docker compose logs --tail 30')}`)
  const [id, type, state] = row.split('|')
  const login = await warehouseSql(`SELECT login FROM visits WHERE run_id = '${id}'`)
  return { type, state, login, log: await output(`cat logs/dag_id=visit/run_id=${id}/*/*.log`) }
}

beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))

beforeAll(async () => {
  if (NO_COMPOSE !== undefined) return
  user = userWith(join(import.meta.dirname, 'project'), `plenum-test-${random(4)}`)
  await user.run(`
    mkdir config logs plugins
    printf '%s\\n' AIRFLOW_UID=${user.uid} JWT_SECRET=${JWT_SECRET} \\
      AIRFLOW_CONN_WAREHOUSE=postgres://clerk:${FIRST}@warehouse/warehouse >.env
    printf '%s\\n' ${Object.values(READ)
      .map((pair) => pair.join('='))
      .join(' ')} AIRFLOW__CORE__FERNET_KEY=${FERNET_KEY} \\
      GOOGLE_APPLICATION_CREDENTIALS=/opt/airflow/config/gcp.json >>.env
    printf %s '${KEY_FILE}' >config/gcp.json
${copyOf('tides.py', 'dags')}
${copyOf('harbour.py', 'plugins')}
    printf '%s\\n' .env config logs >.gitignore
    git init -q
    git add .
    git -c user.name=test -c user.email=test@example.com commit -qm first
    docker compose up -d --wait warehouse`)
  await warehouseSql(`CREATE USER clerk PASSWORD '${FIRST}';
    CREATE TABLE visits (run_id text, login text); GRANT INSERT ON visits TO clerk`)

  const { stderr } = await user.run('plenum adopt --yes')
  const printed = stderr.match(/(?<=^ {2})(?:plenum|docker) .*/gm)
  expect(printed, stderr).toEqual(['docker compose up -d --build'])
  expect(stderr).toMatch(/Asked Airflow in .*airflow-worker/)
  await user.run(printed[0])
})

afterAll(() => user?.remove())

it('a scheduled task logs in to PostgreSQL with the password that adopt moved to Vault', async () => {
  const { log, ...task } = await nextTask()
  expect(task, log).toEqual({ type: 'scheduled', state: 'success', login: 'clerk' })
})

it('`plenum test` connects from the worker, because only the containers can reach the database', async () => {
  expect(JSON.parse(await output('plenum test warehouse --strict --json')).results).toMatchObject([
    { status: 'ok', hook: 'PostgresHook', evidence: 'container airflow-worker' },
  ])
})

it('verify asks every running component, and status shows the result', async () => {
  const { checks } = JSON.parse(await output('plenum verify --strict --json'))
  const evidence = checks.flatMap((one) => (one.code === 'airflow-lookup' && one.state === 'ok' ? one.evidence : []))
  for (const name of ['apiserver', 'scheduler', 'dag-processor', 'triggerer', 'worker'])
    expect(evidence.join()).toContain(`airflow-${name}`)
  await user.run('plenum status --strict')
})

it('a scheduled task gets its secrets through a module constant, a class body, a subprocess and a virtualenv', async () => {
  const state = () => airflowSql("SELECT state FROM dag_run WHERE dag_id = 'tides' AND run_type = 'scheduled'")
  await expect.poll(state, { timeout: 300_000, interval: 1000 }).toMatch(/success|failed/)
  const logs = await output('cat logs/dag_id=tides/*/*/*.log')
  expect((await output('cat logs/seen')).split('\n').toSorted(), logs).toEqual(
    [
      ...Object.entries(READ).map(([how, [, value]]) => `${how} ${sha256(value)}`),
      `file ${sha256(KEY_FILE)}`,
      `trigger ${sha256(READ.constant[1])}`,
    ].toSorted(),
  )
  for (const how of Object.keys(READ)) expect(logs).toContain(`${how} has ***`)
  expect(await output('git diff --stat dags plugins')).toBe('')
})

it('the secrets are in no file of the project, and in the settings and log of no container', async () => {
  const grep = `grep -rlF ${SECRETS.map((one) => `-e ${one}`).join(' ')} .`
  await expect(user.run(grep)).rejects.toMatchObject({ code: 1, stdout: '' })
  const shown = await output('docker inspect $(docker compose ps -aq); docker compose logs')
  expect(SECRETS.filter((one) => shown.includes(one))).toEqual([])
})

it('verify notices the processes that still have the old value of a variable', async () => {
  const set = (value: string) =>
    user.run(`printf %s ${value} | plenum set $(basename $PWD)/airflow_env BUOY_TOKEN --yes`)
  expect(JSON.stringify(await set(SECOND))).toMatch(/restart/i)
  await expect(user.run('plenum verify')).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/BUOY_TOKEN[^]*restart/i),
  })
  await set(READ.constant[1])
})

it('the task fails when the password changes, and succeeds after `plenum set` without a restart', async () => {
  await warehouseSql(`ALTER USER clerk PASSWORD '${SECOND}'`)
  const refused = expect.stringContaining('password authentication failed')
  expect(await nextTask()).toMatchObject({ state: 'failed', login: '', log: refused })

  await user.run(`printf %s ${SECOND} | plenum set warehouse password --yes`)
  const { log, ...task } = await nextTask()
  expect(task, log).toEqual({ type: 'scheduled', state: 'success', login: 'clerk' })
})

it('the task fails when the Vault settings are taken out of the compose file', async () => {
  // A task that is killed with its worker would block the next run for minutes.
  await airflowSql('UPDATE dag SET is_paused = true')
  const isIdle = `SELECT max(latest_heartbeat) > '${await airflowSql('SELECT now()')}'
    AND NOT EXISTS (SELECT FROM task_instance WHERE state IN ('queued', 'running'))
    FROM job WHERE job_type = 'SchedulerJob'`
  await expect.poll(() => airflowSql(isIdle), { timeout: 120_000, interval: 1000 }).toBe('t')
  // A task asks its worker's backend, and then the API server's.
  await user.run(`
    sed -i.before -e /AIRFLOW__SECRETS__/d -e 's/JWT_SECRET_SECRET: .*/JWT_SECRET: ${JWT_SECRET}/' \\
      -e 's/FERNET_KEY_SECRET: .*/FERNET_KEY: ${FERNET_KEY}/' docker-compose.yaml
    docker compose up -d --no-deps -t 0 --wait airflow-apiserver airflow-worker`)
  await airflowSql('UPDATE dag SET is_paused = false')

  const notFound = expect.stringContaining('AirflowNotFoundException')
  expect(await nextTask()).toEqual({ type: 'scheduled', state: 'failed', login: '', log: notFound })
  const blamed = { code: 1, stdout: expect.stringMatching(/airflow-worker.*no secrets backend/) }
  await expect(user.run('plenum verify')).rejects.toMatchObject(blamed)
})
