/** The days after `plenum adopt`, as an ordinary user. After each step, Airflow's own command says what it gets. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { NO_COMPOSE } from './engine.helper.ts'
import { userWith } from './user.helper.ts'

const random = (bytes: number) => randomBytes(bytes).toString('hex')
const [FIRST, SECOND] = [`first-${random(8)}`, `second-${random(8)}`]

const COMMIT = 'git add . && git -c user.name=test -c user.email=test@example.com commit -qm change'
const UP = 'docker compose up -d --wait airflow-apiserver'
const INSIDE = 'docker compose exec -T airflow-apiserver'
const GET = 'airflow connections get stock -o json'

it('the container gets the current value after adopt, set, `down -v`, in a second clone and after undo', async ({
  skip,
}) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const name = `plenum-test-${random(4)}`
  const user = userWith(join(import.meta.dirname, 'project'), name)
  onTestFinished(() => user.remove())
  const output = async (line: string) => (await user.run(line)).stdout.trim()
  const password = async (line = `${INSIDE} ${GET}`) => JSON.parse((await output(line)).split('\n').at(-1))[0].password
  const sql = (text: string) => output(`docker compose exec -T postgres psql -U airflow -Atc '${text}'`)
  const rows = () => sql('SELECT conn_id FROM connection')
  const prepare = `mkdir config logs plugins
    printf '%s\\n' AIRFLOW_UID=${user.uid} JWT_SECRET=${random(32)} AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS=true >.env`

  await user.run(`${prepare}
    rm dags/visit.py && touch dags/.keep
    printf '%s\\n' .env config logs >.gitignore
    git init -q && ${COMMIT}
    ${UP}`)
  // The requests that the UI's forms make.
  const send = async (method: string, path: string, form: object) => {
    const { access_token: token } = JSON.parse(await output(`${INSIDE} curl -fsS localhost:8080/auth/token`))
    await user.run(`${INSIDE} curl -fsS -X ${method} localhost:8080/api/v2/${path} \\
      -H 'Authorization: Bearer ${token}' --json '${JSON.stringify(form)}'`)
  }
  const addConnection = (id: string) =>
    send('POST', 'connections', {
      connection_id: id,
      conn_type: 'postgres',
      host: 'warehouse',
      login: 'clerk',
      password: FIRST,
    })
  await addConnection('stock')
  expect(await rows()).toBe('stock')

  await user.run(`plenum adopt --yes && ${COMMIT}`)
  expect(await rows()).toBe('')
  expect(await password(), 'after adopt').toBe(FIRST)
  expect(await output('docker port $(docker compose ps -q openbao)')).toMatch(/^\S+ -> 127\.0\.0\.1:\d+$/)

  await user.run(`printf %s ${SECOND} | plenum set stock password --yes`)
  expect(await password(), 'after set').toBe(SECOND)

  await user.run(`docker compose down -v -t 0 && ${UP}`)
  expect(await password(), 'after down -v').toBe(SECOND)

  const inClone = (line: string) => `cd ../${name}-clone\n${line}`
  await user.run(`git clone -q . ../${name}-clone\n${inClone(prepare)}`)
  await expect(user.run(inClone(UP))).rejects.toMatchObject({ stderr: expect.stringContaining('plenum up') })
  onTestFinished(async () => void (await user.run(inClone('docker compose down -v -t 0'))))
  await user.run(inClone(`AIRFLOW_CONN_STOCK=postgres://clerk:${SECOND}@warehouse plenum up`))
  expect(await password(inClone(`docker compose run --rm -T airflow-scheduler ${GET}`)), 'in the clone').toBe(SECOND)

  await addConnection('later')
  expect(await rows()).toBe('')
  for (const key of ['edited_token', 'stale_token'])
    await send('POST', 'variables', { key, value: FIRST, description: 'pier' })
  await user.run('plenum adopt --yes')
  expect(await sql('SELECT key FROM variable')).toBe('')
  await send('PATCH', 'variables/edited_token', { key: 'edited_token', value: SECOND, description: 'pier' })
  const verified = await output('plenum verify')
  expect(verified).toContain('pages show Vault and edit it')
  expect(verified).not.toContain('rows that differ')
  // The undo would keep a plenum.yaml that `add` has edited.
  await user.run(`printf %s ${SECOND} | plenum set stale_token --yes
    cp plenum.yaml ../${name}.yaml
    printf %s ${SECOND} | plenum add variable added --yes
    printf %s ${SECOND} | plenum add variable handed --yes
    plenum remove variable:handed --to-database --yes
    mv ../${name}.yaml plenum.yaml`)
  expect(await sql('SELECT key FROM variable')).toBe('handed')
  await user.run(`plenum adopt --undo --yes && ${UP}`)
  expect(await output('cat .env')).not.toContain(SECOND)
  expect(await sql('SELECT key, description FROM variable ORDER BY key')).toBe(
    'added|\nedited_token|pier\nhanded|\nstale_token|pier',
  )
  for (const key of ['added', 'edited_token', 'handed', 'stale_token'])
    expect(await output(`${INSIDE} airflow variables get ${key}`)).toContain(SECOND)
  expect((await rows()).split('\n').sort()).toEqual(['later', 'stock'])
  expect(await password(`${INSIDE} ${GET.replace('stock', 'later')}`), 'created after adopt').toBe(FIRST)
  expect(await password(), 'after undo').toBe(SECOND)
  expect(await output('git diff HEAD~ --stat')).toBe('')
  expect(await output('docker compose ps -a --format "{{.Service}}"')).not.toContain('openbao')
})
