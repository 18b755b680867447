/** The everyday commands on the OpenBao service. The tests run in order, on one project. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'

let user: User

const output = async (line: string) => (await user.run(line)).stdout.trim()
/** Also for a command that fails. */
const plenum = async (line: string) => {
  const { stdout, stderr, code = 0 } = await user.run(`plenum ${line} --json`).catch((error) => error)
  return { status: code, text: stdout + stderr, json: stdout && JSON.parse(stdout) }
}
const served = (key: string) => output(`docker compose exec -T reader python - ${key} <variable.py`)
const startOf = (service: string) =>
  output(`docker inspect -f '{{.State.StartedAt}}' $(docker compose ps -q ${service})`)

beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))

beforeAll(() => {
  if (NO_COMPOSE === undefined)
    user = userWith(join(import.meta.dirname, 'service-project'), `plenum-test-${randomBytes(4).toString('hex')}`)
})

afterAll(() => user?.remove())

it('needs only `add` and `docker compose up`, but gives Airflow no login while a value is missing', async () => {
  await user.run('echo north | plenum add variable region --yes; test ! -e .plenum/credentials')
  await user.run('echo low | plenum add variable tide --yes; docker compose up -d')
  expect([await served('region'), await served('tide')]).toEqual(['north', 'low'])
})

it("creates a new project's role on `add`, and applies no other pending value", async () => {
  await user.run(`
    echo '  crane: { variables: { pending: later } }' >>plenum.yaml
    echo '{"key":"made-up"}' | plenum add secret crane/api --yes`)
  expect(await output('plenum exec --project crane -- printenv API_KEY')).toBe('made-up')
  expect((await plenum('plan')).json.changes).toMatchObject([{ action: 'create', address: 'variable:pending' }])
})

it('restarts only the containers that mount a deleted credential folder, and only once', async () => {
  const before = [await startOf('bystander'), await startOf('openbao')]
  await user.run('rm -r .plenum; plenum run -- true')
  const { checks } = (await plenum('status')).json
  expect(checks.filter(({ state }) => state === 'problem')).toMatchObject([
    { code: 'role-files', subject: 'reader' },
    { code: 'container-state', evidence: 'container reader' },
  ])
  expect(await plenum('up')).toMatchObject({ status: 0, json: { service: { restarted: ['reader'] } } })
  expect(await served('region')).toBe('north')
  expect([await startOf('bystander'), await startOf('openbao')]).toEqual(before)
  expect((await plenum('up --detach --port 0')).json).toMatchObject({
    vault: { kind: 'service' },
    service: { running: true, restarted: [] },
    airflow: { file: '.plenum/airflow.env' },
  })
})

it('leaves it to Compose to start a container whose other folders were deleted too', async () => {
  await user.run('rm -r .plenum; rmdir logs; plenum up; test ! -e logs; docker compose up -d')
  expect(await served('region')).toBe('north')
})

it('has no secret ID that expires, and no alert', async () => {
  const secretIds = (await plenum('credentials')).json.credentials.filter(({ kind }) => kind === 'secret-id')
  expect(secretIds.map(({ name }) => name)).toEqual(expect.arrayContaining(['airflow', 'project-crane', 'ci']))
  expect(secretIds.filter(({ expiresAt }) => expiresAt)).toEqual([])
  expect(await plenum('monitor --once')).toMatchObject({ status: 0 })
})

it("gives the browser the operator's permissions, not the machine's", async () => {
  const link = new URL(
    await output(`
      mkfifo link
      plenum ui --port 0 --print-link >link &
      head -n 1 link
      kill $!; wait`),
  )
  const { address } = (await plenum('whoami')).json
  const request = async (method: string, path: string, token: string) =>
    (await (await fetch(`${address}/v1/${path}`, { method, headers: { 'x-vault-token': token } })).json()).data
  const { token } = await request('POST', 'sys/wrapping/unwrap', new URLSearchParams(link.hash.slice(1)).get('wrap'))
  expect((await request('GET', 'auth/token/lookup-self', token)).policies).toEqual(['default', 'plenum-quay-operator'])
})

it('stops despite a broken plenum.yaml; then the monitor fails, and commands start the service', async () => {
  await user.run('cp plenum.yaml good.yaml; echo "[" >plenum.yaml')
  expect((await plenum('down')).json.stopped).toBe(true)
  await user.run('mv good.yaml plenum.yaml')
  expect(await plenum('monitor --once')).toMatchObject({ status: 1, text: expect.stringContaining('PlenumVaultDown') })
  expect((await plenum('status')).json.checks[0]).toMatchObject({ code: 'server', state: 'problem' })
  expect((await plenum('down')).json.stopped).toBe(false)
  for (const line of ['verify', 'why region', 'test --all']) {
    expect((await plenum(line)).text).toContain('was stopped while Airflow was running')
    expect((await plenum('down')).json.stopped).toBe(true)
  }
  expect(await output('plenum exec --project crane -- printenv API_KEY')).toBe('made-up')
  expect(await served('region')).toBe('north')
})

it('has no problems after `docker compose down`, and `status` still reads the store', async () => {
  await user.run('plenum up --yes; docker compose down -t 0')
  expect(await output('plenum status 2>&1')).toMatch(/^.*: no problems(\n.+){1,2}$/)
  await user.run("echo '  barge: { variables: { draft: deep } }' >>plenum.yaml")
  expect(await plenum('status')).toMatchObject({ status: 1, text: expect.stringContaining('missing: draft') })
  expect(await output('docker compose ps -aq')).toBe('')
})
