/** `plenum add` from a script, on a hub whose embedded server is stopped and has never run. */
import { generateKeyPairSync } from 'node:crypto'
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { expectRefusal, newPlace, plenum as plenumAt, UP, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const place = newPlace()
const plenum = (line: string, input = '') => plenumAt(place, line.split(' '), { input })
const reveal = async (id: string, field: string) =>
  (await plenumAt(place, ['show', id, '--reveal', field])).stdout.trimEnd()
const succeeds = async (line: string, input?: string) => {
  const ran = await plenum(line, input)
  expect(ran.status, ran.stderr).toBe(0)
  expect(ran.stdout + ran.stderr).not.toContain('planted')
  return ran
}

const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const ENCRYPTED = privateKey.export({
  type: 'pkcs8',
  format: 'pem',
  cipher: 'aes-256-cbc',
  passphrase: 'planted-phrase',
})
writeFileSync(join(place.hub, 'locked.p8'), ENCRYPTED)
writeFileSync(join(place.hub, 'plain.p8'), privateKey.export({ type: 'pkcs8', format: 'pem' }))
writeFileSync(join(place.hub, 'public.pem'), publicKey.export({ type: 'spki', format: 'pem' }))

const WAREHOUSE = 'add connection warehouse --type postgres --host db --database sales --login app --password-stdin'

it.each(['list', 'people', 'access', 'rotate --due --yes', 'revoke', 'export variables'])(
  '`%s` fails if the store does not exist',
  async (line) => {
    expect(await plenum(line)).toMatchObject({ status: 1, stderr: expect.stringContaining('embedded-not-running') })
    expect(existsSync(place.run)).toBe(false)
  },
)

it('--dry-run creates no store', async () => {
  await succeeds(`${WAREHOUSE} --dry-run`, 'planted')
  expect([existsSync(place.run), readdirSync(place.home)]).toEqual([false, []])
})

it('adds a connection without `up` or --project, and leaves no server running', async () => {
  expect((await succeeds(`${WAREHOUSE} --yes`, 'planted\n')).stderr).toContain('`plenum test warehouse`')
  expect([await reveal('warehouse', 'password'), await reveal('warehouse', 'schema')]).toEqual(['planted', 'sales'])
  expect((await plenum('down')).stderr).toBe('not running\n')
})

it('runs concurrent commands one at a time while the server is stopped', async () => {
  const ids = ['first', 'second', 'third']
  await Promise.all([...ids.map((id) => succeeds(`add variable ${id} --yes`, id)), succeeds('list')])
  for (const id of ids) expect(await reveal(id, 'value')).toBe(id)
})

it('`why` needs no `up`, and does not claim to have asked Airflow', async () => {
  expect((await succeeds('why warehouse')).stdout).toContain('not checked in Airflow')
})

it('`set` and `show --reveal` accept form labels as field names', async () => {
  await succeeds('set warehouse database --yes', 'orders')
  await succeeds('set warehouse sslmode --yes', 'require')
  expect([await reveal('warehouse', 'Database'), await reveal('warehouse', 'SSL mode')]).toEqual(['orders', 'require'])
  expect(await reveal('warehouse', 'extra')).toMatch(/^{"sslmode": ?"require"}$/)
})

it('rejects a label that matches two fields of the entry', async () => {
  await succeeds('set warehouse extra.database --yes', 'other')
  expectRefusal(await plenum('set warehouse database --yes', 'x'), { message: /no such field/, status: 2 })
  expect([await reveal('warehouse', 'schema'), await reveal('warehouse', 'extra.database')]).toEqual([
    'orders',
    'other',
  ])
})

it('stores a Snowflake key as base64, with its passphrase as the password', async () => {
  const line =
    'add connection snow --type snowflake --database sales --private-key-file locked.p8 --password-stdin --yes'
  await succeeds(line, 'planted-phrase')
  expect(atob(await reveal('snow', 'Private key'))).toBe(ENCRYPTED)
  expect(await reveal('snow', 'extra.authenticator')).toBe('SNOWFLAKE_JWT')
  expect([await reveal('snow', 'Passphrase'), await reveal('snow', 'extra.database')]).toEqual([
    'planted-phrase',
    'sales',
  ])
})

it.each([
  ['connection x --type snowflake --private-key-file locked.p8', '', /is encrypted/, 1],
  ['connection x --type snowflake --private-key-file locked.p8 --password-stdin', 'wrong', /does not decrypt/, 1],
  ['connection x --type snowflake --private-key-file plain.p8 --password-stdin', 'extra', /not encrypted/, 1],
  ['connection x --type snowflake --private-key-file public.pem', '', /not a private key/, 1],
  ['connection x --type postgres --private-key-file plain.p8', '', /does not apply/, 2],
  ['connection x --type postgres --role-arn arn', '', /does not apply/, 2],
  ['connection x --type http --database sales', '', /does not apply/, 2],
  ['connection x --type postgres --database a --schema b', '', /the same field/, 2],
  ['secret x', 'planted-trading-key', /expected a JSON object/, 1],
  ['secret x', '{"a": ""}', /no empty values/, 1],
  ['secret x --field key=planted-trading-key', 'v', /expected only a field name/, 2],
  ['secret x --field a --field b', 'v', /only one --field/, 2],
  ['secret trading/a/b --field a', 'v', /hub-id/, 1],
  ['secret nobody/x --field a', 'v', /project-unknown/, 2],
  ['secret trading/x --project other --field a', 'v', /does not match --project/, 2],
])('rejects add %s with input %j', async (line, input, message, status) => {
  expectRefusal(await plenum(`add ${line} --yes`, input), { message, status })
  expect(readFileSync(join(place.hub, 'plenum.yaml'), 'utf8')).not.toMatch(/\bx:/)
})

it('a service gets the secrets that were added, after the first `up`', async () => {
  await succeeds('add secret stripe --field api_key --yes', 'planted-one\n')
  await succeeds('add secret trading/mail --yes', '{"user": "bot", "password": "planted-two"}')
  expectRefusal(await plenum('add secret stripe --field other --yes', 'v'), { message: /already exists/ })
  await succeeds(`${UP.join(' ')} --detach`)
  try {
    const { stdout } = await plenum('env --project trading --reveal')
    expect(stdout).toMatch(/STRIPE_API_KEY='?planted-one/)
    expect(stdout).toMatch(/MAIL_PASSWORD='?planted-two/)
    await succeeds('plan --exit-code')
    await succeeds('why warehouse')
  } finally {
    await plenum('down')
  }
})

it('fills in the empty keys of a first plenum.yaml, and `apply --dry-run` only plans', async () => {
  const first = newPlace()
  const file = join(first.hub, 'plenum.yaml')
  const at = async (line: string, input = 'v') => {
    const ran = await plenumAt(first, line.split(' '), { input })
    expect(ran.status, `${line}\n${ran.stderr}`).toBe(0)
    return ran.stdout
  }
  writeFileSync(file, 'version: "1"\nhub: first\nairflow: { version: 2.10, provider: 4.8 }\nprojects:\n')
  await at(`${UP.join(' ')} --detach`)
  try {
    await at('add variable region --yes')
    appendFileSync(file, '    connections:\n      db:\n        conn_type: http\n        description:\n        extra:\n')
    expect(await at('apply --dry-run --yes')).toMatch(/\+ connection +db/)
    expect(await at('plan')).toMatch(/\+ connection +db/)
    await at('apply --yes')
    await at('set db description --yes')
    await at('set db extra.region --yes')
    await at('plan --exit-code')
    expect(await at('list')).toMatch(/main +variable +region/)
  } finally {
    await at('down')
  }
})
