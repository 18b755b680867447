/**
 * One compose file from a laptop to production, in real containers. The scheduler starts a task that logs in to
 * PostgreSQL, and a project's container has a secret. The databases and containers report the outcome, not Plenum.
 */
import { createHash, randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { waitUntil } from '../../src/base/system/wait-until.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'
import { startTlsVault } from './tls-vault.helper.ts'

const random = (bytes: number) => randomBytes(bytes).toString('hex')
const FIRST = `first-${random(8)}`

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
const [LEDGER, LIVE, NEXT] = ['ledger', 'live', 'next'].map((name) => `${name}-${random(8)}`)
const SECRETS = [FIRST, LEDGER, JWT_SECRET, PRIVATE_KEY, FERNET_KEY, ...Object.values(READ).map(([, value]) => value)]

const sha256 = (text: string) => createHash('sha256').update(text).digest('hex')
const copyOf = (file: string, to: string) =>
  `cat >${to}/${file} <<'END'\n${readFileSync(join(import.meta.dirname, 'env-dags', file), 'utf8')}END`

const COMMIT = 'git add . && git -c user.name=test -c user.email=test@example.com commit -qm change'
const NAME = `plenum-test-${random(4)}`
/** A service that runs the project's own code. */
const LEDGER_SERVICE = `
  ledger:
    build: ledger
    image: plenum-test-ledger
    init: true
    env_file: ledger.env`

/** The developer, and later the user of the production host. */
let user: User
let developer: User
let vault: Awaited<ReturnType<typeof startTlsVault>>

const inProd = (line: string) => `VAULT_ADDR=${vault.address} VAULT_TOKEN=${vault.token} plenum ${line} --trust`
const setInProd = (value: string) =>
  ['warehouse password', 'LEDGER_TOKEN']
    .map((field) => `printf %s ${value} | ${inProd(`set ${field} -e prod --yes`)}`)
    .join('\n')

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

const ledgerToken = () => output('docker compose exec -T ledger printenv LEDGER_TOKEN')
const failure = (text: RegExp, stream = 'stdout') => ({ code: 1, [stream]: expect.stringMatching(text) })

async function openWarehouse(password: string) {
  await user.run('docker compose up -d --wait warehouse')
  await warehouseSql(`CREATE USER clerk PASSWORD '${password}';
    CREATE TABLE visits (run_id text, login text); GRANT INSERT ON visits TO clerk`)
}

async function expectLogin() {
  const { log, ...task } = await nextTask()
  expect(task, log).toEqual({ type: 'scheduled', state: 'success', login: 'clerk' })
}

beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))

beforeAll(async () => {
  if (NO_COMPOSE !== undefined) return
  developer = userWith(join(import.meta.dirname, 'project'), NAME)
  user = developer
  await user.run(`
    mkdir config ledger logs plugins
    printf '%s\\n' 'FROM redis:7.2-bookworm AS system' 'FROM system' 'ENTRYPOINT ["sleep", "infinity"]' >ledger/Dockerfile
    echo LEDGER_TOKEN=${LEDGER} >ledger.env
    echo '${LEDGER_SERVICE}' | sed -i '/^services:/r /dev/stdin' docker-compose.yaml
    printf '%s\\n' AIRFLOW_UID=${user.uid} JWT_SECRET=${JWT_SECRET} \\
      AIRFLOW_CONN_WAREHOUSE=postgres://clerk:${FIRST}@warehouse/warehouse >.env
    printf '%s\\n' ${Object.values(READ)
      .map((pair) => pair.join('='))
      .join(' ')} AIRFLOW__CORE__FERNET_KEY=${FERNET_KEY} \\
      GOOGLE_APPLICATION_CREDENTIALS=/opt/airflow/config/gcp.json >>.env
    printf %s '${KEY_FILE}' >config/gcp.json
${copyOf('tides.py', 'dags')}
${copyOf('harbour.py', 'plugins')}
    printf '%s\\n' '*.env' __pycache__ config logs >.gitignore
    git init -q && ${COMMIT}`)
  await openWarehouse(FIRST)

  const { stderr } = await user.run('plenum adopt --yes')
  const printed = stderr.match(/(?<=^ {2})(?:plenum|docker) .*/gm)
  expect(printed, stderr).toEqual(['docker compose up -d --build'])
  expect(stderr).toMatch(/Asked Airflow in .*airflow-worker/)
  await user.run(printed[0])
})

afterAll(async () => {
  vault?.remove()
  await Promise.all([...new Set([user, developer])].map((one) => one?.remove()))
})

it('a scheduled task logs in to PostgreSQL with the password that adopt moved to Vault', expectLogin)

it("the project's container has its secret under the same name, and Airflow does not", async () => {
  expect(await ledgerToken()).toBe(LEDGER)
  const inAirflow = `python -c 'import airflow, os; print(os.environ)'; grep -rh "" /run/plenum`
  const seen = await output(`docker compose exec -T airflow-worker sh <<'END'\n${inAirflow}\nEND`)
  expect([seen.includes(READ.constant[1]), seen.includes(LEDGER)]).toEqual([true, false])
})

it('`plenum test` connects from the worker, because only the containers can reach the database', async () => {
  expect(JSON.parse(await output('plenum test warehouse --strict --json')).results).toMatchObject([
    { status: 'ok', hook: 'PostgresHook', evidence: 'container airflow-worker' },
  ])
})

it('a connection that is saved in Airflow reaches the next task, and only the API server can write it', async () => {
  const saved = `saved-${random(8)}`
  const api = (method: string, path: string, body: object = {}) =>
    output(`docker compose exec -T airflow-apiserver sh <<'END'
      token=$(curl -s localhost:8080/auth/token | cut -d'"' -f4)
      curl -s -w ' %{http_code}' -X ${method} -H "Authorization: Bearer $token" -H content-type:application/json \\
        localhost:8080/${path} -d '${JSON.stringify(body)}'\nEND`)
  const row = { connection_id: 'warehouse', conn_type: 'postgres', host: 'warehouse', schema: 'warehouse' }
  const save = () => api('POST', 'api/v2/connections', { ...row, login: 'porter', password: saved })
  expect(await save()).toMatch(/Vault already has warehouse.* 409$/)

  await warehouseSql(`CREATE USER porter PASSWORD '${saved}'; GRANT INSERT ON visits TO porter`)
  await user.run('plenum remove warehouse --yes')
  expect(await save()).toMatch(/ 201$/)
  const { log, ...task } = await nextTask()
  expect(task, log).toMatchObject({ state: 'success', login: 'porter' })
  expect(await api('GET', 'api/v2/connections')).toMatch(/"connection_id":"warehouse".* 200$/)
  await user.run('printf replaced | plenum set warehouse password --yes')
  const again = await output('plenum adopt --yes --allow-dirty --skip proof --json')
  expect(JSON.parse(again).vault, again).toEqual([])
  await user.run('plenum declare warehouse --yes')
  expect(await api('PATCH', 'api/v2/connections/warehouse', { ...row, login: 'clerk', password: FIRST })).toMatch(
    / 200$/,
  )

  const mounts = `docker inspect -f '{{.Name}} {{range .Mounts}}{{.Destination}} {{end}}' $(docker compose ps -aq)`
  expect(await output(`${mounts} | grep plenum-writer`)).toMatch(/^\S+-airflow-apiserver-1 .*$/)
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

it('the secrets are in no file of the project, and in the settings and log of no other container', async () => {
  const grep = `grep -rlF ${SECRETS.map((one) => `-e ${one}`).join(' ')} .`
  await expect(user.run(grep)).rejects.toMatchObject({ code: 1, stdout: '' })
  const shown = await output(
    'docker inspect $(docker compose ps -aq | grep -v $(docker compose ps -q ledger)); docker compose logs',
  )
  expect(SECRETS.filter((one) => shown.includes(one))).toEqual([])
})

it('the task fails when the Vault settings are taken out of the compose file', async () => {
  // A task that is killed with its worker would block the next run for minutes.
  await airflowSql('UPDATE dag SET is_paused = true')
  const isIdle = `SELECT max(latest_heartbeat) > '${await airflowSql('SELECT now()')}'
    AND NOT EXISTS (SELECT FROM task_instance WHERE state IN ('queued', 'running'))
    FROM job WHERE job_type = 'SchedulerJob'`
  await expect.poll(() => airflowSql(isIdle), { timeout: 120_000, interval: 1000 }).toBe('t')
  await airflowSql('DELETE FROM connection')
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

it("promoting to production leaves the developer's containers with dev", async () => {
  await user.run('mv docker-compose.yaml.before docker-compose.yaml')
  vault = await startTlsVault()
  await user.run(`echo '${vault.ca}' >prod-ca.pem
    sed -i '/^environments:/a\\  prod: { vault: { address: "${vault.address}", ca_cert: prod-ca.pem } }' plenum.yaml
    ${COMMIT}
    ${inProd('promote --from dev --to prod --yes --share-secrets')}
    ${setInProd(LIVE)}
    ${inProd('up -e prod --yes')}
    docker compose up -d ledger`)
  expect(await ledgerToken()).toBe(LEDGER)
  expect(await output('cat .plenum/compose/airflow/backend_kwargs.json | grep url')).toContain('//openbao:')
  expect(await output('cat docker-compose.yaml')).not.toMatch(/\b(?:dev|prod)\b/)
})

it('a switch names the containers that still have the other environment, until they follow', async () => {
  await user.run('docker compose stop -t 0 airflow-triggerer airflow-dag-processor airflow-worker airflow-apiserver')
  const reads = () => output('docker compose exec -T airflow-scheduler cat /run/plenum/environment')
  // Without Docker, `up` cannot restart anything.
  await user.run(`DOCKER_HOST=unix://$HOME/none ${inProd('up -e prod --switch --yes')}`)
  expect(await reads()).toBe('dev')
  await expect(user.run(inProd('verify -e prod'))).rejects.toMatchObject(
    failure(/airflow-scheduler reads dev, not prod/),
  )
  expect((await user.run(inProd('up -e prod --yes'))).stderr).toMatch(
    /ledger runs with an old value[^]*restarted airflow-scheduler/,
  )
  expect(await reads()).toBe('prod')
})

it('status fails in a moved folder, whose containers are left running', async () => {
  const moved = `here=$PWD; mv $here ../moved; cd ../moved; trap 'mv $PWD $here' EXIT`
  await expect(
    user.run(`${moved}; ${inProd('up -e prod --yes')}; ${inProd('status -e prod --json')}`),
  ).rejects.toMatchObject(failure(new RegExp(`COMPOSE_PROJECT_NAME=${NAME}`)))
  await user.run(`docker stop -t 0 ${NAME}-airflow-scheduler-1; ${inProd('up -e prod --yes')}`)
})

it("in a production clone, the same file serves production's values without a development Vault", async () => {
  await user.run('docker compose down -v -t 0; git clone -q . ../clone')
  user = userWith(await output('realpath ../clone'), `${NAME}-live`)
  await user.run(`mkdir config logs; echo AIRFLOW_UID=${user.uid} >.env; touch ledger.env
    ${inProd('up -e prod --yes')}`)
  await openWarehouse(LIVE)
  await user.run('docker compose up -d')
  await expectLogin()
  expect(await ledgerToken()).toBe(LIVE)
  await expect(user.run('plenum up')).rejects.toMatchObject(failure(/read prod.*nothing was changed/, 'stderr'))
  expect(await output('docker compose ps -aq openbao; git status --porcelain')).toBe('')
  expect(await output(inProd('verify -e prod --strict --json'))).toContain('airflow-worker')
})

it("verify names the project's container that still has an old value", async () => {
  await user.run(setInProd(NEXT))
  for (const command of ['verify', 'status'])
    await expect(user.run(inProd(`${command} -e prod --json`))).rejects.toMatchObject(
      failure(/ledger.*old value.*LEDGER_TOKEN/),
    )
  await user.run('docker compose up -d ledger')
  expect(await ledgerToken()).toBe(NEXT)
})
