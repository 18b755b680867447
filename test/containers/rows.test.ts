/** The guards around the rows of a database that only a compose project's containers can reach. The steps build on each other. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest'
import { Fernet } from '../../src/airflow/index.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { freePort } from '../ports.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'

const [KEY, OTHER_KEY] = [0, 1].map(() => `${randomBytes(32).toString('base64url')}=`)
const fernet = new Fernet(sensitive(KEY))
const ADOPT = 'plenum adopt --yes'
let user: User

beforeAll(() => {
  if (NO_COMPOSE === undefined) user = userWith(join(import.meta.dirname, 'rows'), `rows-${process.pid}`)
})
beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))
afterAll(() => user?.remove())

const output = async (line: string) => (await user.run(line)).stdout.trim()
const sql = (text: string) => output(`docker compose exec -T postgres psql -U postgres -Atc "${text}"`)
const keys = () => sql("SELECT string_agg(key, ' ' ORDER BY key) FROM variable")
const scheduler = () => output('docker compose ps -q scheduler')
const start = (services = '') =>
  user.run(
    `docker compose up -d ${services}; until docker compose exec -T postgres pg_isready -h 127.0.0.1; do sleep 0.2; done`,
  )

/** Writes airflow.cfg as `airflow-init` does: only the container's user can read it. */
const configure = (more = '') =>
  user.run(
    `printf '[core]\nfernet_key = ${KEY}\n${more}' | docker compose exec -T scheduler sh -c 'umask 077; cat >$AIRFLOW_CONFIG'`,
  )

async function plenum(line: string) {
  const { stdout, stderr, code = 0 } = await user.run(`${line} --json`).catch((error) => error)
  for (const secret of [KEY, 'made-up']) expect(stdout + stderr).not.toContain(secret)
  return { ...JSON.parse(stdout), exit: code, stderr }
}

it('has no database step for a project that was never started', async () => {
  const { left, notes } = await plenum(`${ADOPT} --dry-run`)
  expect([...left, ...notes].filter(({ kind }) => kind === 'database')).toEqual([])
})

it('does not enter the containers without consent', async () => {
  await user.run('mkdir -m 777 config')
  await start()
  const token = fernet.encrypt(sensitive('made-up-old'), { now: Date.now(), iv: randomBytes(16) })
  await sql(
    `INSERT INTO variable (key, val, is_encrypted) VALUES ('moved_token', '${token}', true), ('edited_token', 'a', false)`,
  )
  const refused = await plenum('plenum import airflow-db --compose . --dry-run')
  expect(JSON.stringify(refused)).toContain('address-untrusted')
  // Importing Airflow would have created airflow.cfg.
  expect(await output('ls config')).toBe('')
})

it('leaves the database to the real run in a dry run, without steps for the user', async () => {
  // Nothing listens on the published port, because the container is older than that line.
  const publish = `sed -i 's/^    image: postgres:16$/&\\n    ports: ["${await freePort()}:5432"]/' compose.yaml`
  await user.run('cp compose.yaml ~/compose.yaml')
  onTestFinished(async () => void (await user.run('cp ~/compose.yaml .')))
  for (const change of ['true', publish]) {
    const { left, notes } = await plenum(`${change}; ${ADOPT} --dry-run`)
    expect([left, notes.filter(({ kind }) => kind === 'database')], change).toMatchObject([[], [{ commands: [] }]])
  }
})

it('does not replace a secrets backend in an unreadable airflow.cfg', async () => {
  await configure('[secrets]\nbackend = airflow.secrets.local_filesystem.LocalFilesystemBackend')
  expect(await plenum(ADOPT)).toMatchObject({ exit: 1, left: [{ kind: 'wiring' }] })
  await configure()
})

it('keeps the rows and the containers with --skip proof', async () => {
  const before = await scheduler()
  const { exit, notes } = await plenum(`${ADOPT} --skip proof`)
  expect(notes).toContainEqual(expect.objectContaining({ commands: [expect.stringContaining('--remove-rows')] }))
  expect([exit, await keys(), await scheduler()]).toEqual([0, 'edited_token moved_token', before])
})

it('recreates nothing if the Fernet key would change', async () => {
  const before = await scheduler()
  const kept = [{ code: 'finish-rows-needed' }, { code: 'finish-rows-needed' }]
  expect(await plenum(`AIRFLOW__CORE__FERNET_KEY=${OTHER_KEY} ${ADOPT}`)).toMatchObject({
    exit: 0,
    rows: { kept },
  })
  expect([await keys(), await scheduler()]).toEqual(['edited_token moved_token', before])
})

it('keeps the rows while a container has the old settings', async () => {
  const refused = await plenum('plenum import finish airflow-db --compose . --remove --yes')
  expect(JSON.stringify(refused)).toContain('finish-rows-needed')
  expect(await keys()).toBe('edited_token moved_token')
})

it('keeps the rows while a container of `compose run` may have the old settings', async () => {
  const id = await output('docker compose run -d --no-deps scheduler')
  const refused = await plenum('plenum import finish airflow-db --compose . --remove --yes')
  await user.run(`docker rm -f ${id}`)
  expect(JSON.stringify(refused)).toContain('docker compose run scheduler')
})

it('deletes a row whose value Vault has replaced, but not one that was edited in Airflow', async () => {
  await user.run('printf made-up-new | plenum set moved_token --yes')
  await sql("UPDATE variable SET val = 'b' WHERE key = 'edited_token'")
  expect(await plenum('plenum adopt --remove-rows')).toMatchObject({
    exit: 1,
    rows: { removed: [{ id: 'moved_token' }], kept: [{ id: 'edited_token', code: 'finish-row-changed' }] },
  })
  expect(await keys()).toBe('edited_token')
})

it('restores the current value into a database that was reset, and leaves nothing running', async () => {
  await user.run('plenum down; docker compose down -v -t 0; plenum adopt --undo --yes')
  expect(await output('docker compose ps -aq')).toBe('')
  await start('postgres')
  await sql("INSERT INTO variable (key) VALUES ('takes the next id')")
  expect(fernet.decrypt(await sql('SELECT val FROM variable WHERE is_encrypted')).reveal()).toBe('made-up-new')
})
