/** Rotation of a database that is a Compose service. The contract shows that a task gets the new password. */
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'

const PROMPTS = 'host: { prompt: a }, login: { prompt: b }, password: { prompt: c }, schema: { prompt: d }'
let user: User

const sql = (text: string) => user.run(`docker compose exec -T db psql -U postgres -c "${text}"`)
const failure = async (line: string) => (await user.run(`! ${line} 2>&1`)).stdout.replaceAll(/\s+/g, ' ')

beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))
beforeAll(async () => {
  if (NO_COMPOSE !== undefined) return
  user = userWith(join(import.meta.dirname, 'relay'), `relay-${process.pid}`)
  await user.run(`plenum adopt --yes --skip database --skip proof; docker compose up -d --wait
    sed -i 's/stock: { external: true }/stock: { conn_type: postgres, ${PROMPTS}, rotate: { by: postgres } }/' plenum.yaml
    plenum apply --yes`)
  await sql("CREATE USER clerk PASSWORD 'kanary-other'")
})
afterAll(() => user?.remove())

it('enters no container without consent', async () => {
  await user.run('rm -r ~/.config/plenum/trusted')
  expect(await failure('plenum rotate stock --yes')).toContain('no consent to run')
})

it('notices a wrong password, although the image trusts loopback', async () => {
  expect(await failure('plenum rotate --check --trust')).toContain('stock is stale')
})

it("refuses while another container has the login, and names its copies but not the database's own", async () => {
  const copies =
    '{ db: { environment: { OWN_PASSWORD: kanary-first } }, report: { image: postgres:16, command: sleep infinity, init: true, environment: { REPORT_PASSWORD: kanary-first, REPORT_URL: postgres://clerk:kanary-first@db } } }'
  await user.run(
    `echo 'services: ${copies}' >more.yaml; docker compose -f compose.yaml -f more.yaml up -d --wait db report`,
  )
  expect(await failure('plenum rotate stock --yes')).toMatch(
    /this password in REPORT_PASSWORD, REPORT_URL, which.*\[rotation-provider\]/,
  )
  await user.run('docker compose -f compose.yaml -f more.yaml rm -fsv report')
})

it('replaces the password, and leaves no process behind', async () => {
  await sql("ALTER USER clerk PASSWORD 'kanary-first'")
  const login = 'docker compose exec -T -e PGPASSWORD db psql -h db -U clerk postgres -c select'
  await user.run(`plenum rotate stock --yes; PGPASSWORD=$(plenum show stock --reveal password) ${login}`)
  expect(await failure(`PGPASSWORD=kanary-first ${login}`)).toContain('password authentication failed')
  await expect.poll(async () => (await user.run('docker compose top db')).stdout).not.toMatch(/\bcat\b|dev\/tcp/)
})

it("sends no login through Airflow's containers", async () => {
  await user.run('printf scheduler | plenum set stock host --yes')
  expect(await failure('plenum rotate stock --yes')).toContain('is a container of Airflow')
})
