/**
 * Tests that a value is stored intact and usable when it comes from a file, a pipe or `apply`, and that `verify` checks
 * it.
 */
import { createPrivateKey, generateKeyPairSync, randomUUID } from 'node:crypto'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { expectRefusal, newPlace, usePlaces } from '../../support/hub-place.helper.ts'
import { type Ran, runPlenum } from '../../support/plenum.helper.ts'
import { openTarget, type Target } from '../../support/target.helper.ts'

usePlaces()

const place = newPlace()
const PEM = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs1', format: 'pem' })
const [BEGIN = '', BODY = ''] = PEM.split('\n')
const CUT = `${BEGIN}\n${BODY}`
const KEY_FILE = JSON.stringify(
  { type: 'service_account', private_key: PEM, client_email: 'a', token_uri: 'b' },
  null,
  2,
)
let target: Target

/** Runs a command and checks that its output contains no part of the private key, unless --reveal is passed. */
async function plenum(line: string, input?: string): Promise<Ran> {
  const env = {
    HOME: place.home,
    ADMIN: target.token,
    ...(line.includes('--address') && { VAULT_TOKEN: target.token }),
  }
  const ran = await runPlenum(line.split(' '), { cwd: place.hub, env, input })
  if (!line.includes('--reveal')) expect(ran.stdout + ran.stderr).not.toContain(BODY.slice(-20))
  return ran
}
const stored = async (id: string, field: string): Promise<string> =>
  JSON.parse((await plenum(`show ${id} --reveal ${field} --json`)).stdout).value
const put = (name: string, content: string | Buffer) => writeFileSync(join(place.hub, name), content)
const declare = (project: string) => appendFileSync(join(place.hub, 'plenum.yaml'), `  ${project}\n`)

beforeAll(async () => {
  target = await openTarget()
  put(
    'plenum.yaml',
    `version: 1
hub: values
airflow: { version: "3.3", provider: "4.8", options: { core.fernet_key: platform/fernet } }
env_files: [.env]
environments:
  dev: { vault: { address: "${target.address}", auth: { token: { env: ADMIN } } } }
projects:
  platform:
    connections:
      gcp: { conn_type: google_cloud_platform, extra: { keyfile_dict: { env: GCP_KEY } } }
    secrets:
      fernet: { value: { generate: { length: 20 } } }
      tls: { key: { generate: {} }, rotate: { by: hand, field: key } }
`,
  )
  put('.env', 'GCP_KEY=\n')
  const up = await plenum('up --yes')
  expect(up.status, up.stdout + up.stderr).toBe(0)
})
afterAll(() => target.close())

it.each([
  ['as plain UTF-8', Buffer.from(`${KEY_FILE}\n`)],
  ['with a BOM and CRLF', Buffer.from(`\uFEFF${KEY_FILE}\n`.replaceAll('\n', '\r\n'))],
  ['with CR', Buffer.from(`${KEY_FILE}\n`.replaceAll('\n', '\r'))],
  ['as UTF-16', Buffer.from(`\uFEFF${KEY_FILE}\n`.replaceAll('\n', '\r\n'), 'utf16le')],
])('--from-file stores a key file that was saved %s', async (_, bytes) => {
  put('key.json', bytes)
  const { status, stderr } = await plenum('set gcp extra.keyfile_dict --from-file key.json --yes')
  expect([status, stderr]).toEqual([0, expect.not.stringContaining('warning')])
  expect(await stored('gcp', 'extra.keyfile_dict')).toBe(KEY_FILE)
  expect((await plenum('plan --exit-code')).status).toBe(0)
})

it('`add secret` stores a file as one field', async () => {
  put('key.pem', PEM)
  expect((await plenum('add secret signing --field key --from-file key.pem --yes')).status).toBe(0)
  expect(await stored('platform/signing', 'key')).toBe(PEM)
})

it('`add` reads a file too', async () => {
  put('key.pem', PEM)
  put('box.json', JSON.stringify({ conn_type: 'ssh', extra: { private_key: PEM } }))
  await plenum('add variable signing_key --from-file key.pem --yes')
  await plenum('add connection box --from-file box.json --yes')
  expect([await stored('signing_key', 'value'), await stored('box', 'extra.private_key')]).toEqual([PEM, PEM])
})

it.each([
  ['set gcp extra.keyfile_dict', '{', /keyfile_dict is not a JSON object/],
  ['set box extra.private_key', PEM.replaceAll('\n', ' '), /not on separate lines/],
  ['set platform/fernet value', BODY, /not a valid Fernet key/],
  ['add variable other_key', CUT, /truncated PEM data/],
  ['add connection db --type Postgres', '', /cannot find a hook[^]*change it to postgres/],
  ['set signing_key --from-file none.pem', '', /none\.pem does not exist/],
  ['set signing_key --from-file /dev/null', '', /is empty/],
])('refuses `%s`', async (line, input, message) => {
  expect.hasAssertions()
  expectRefusal(await plenum(`${line} --yes`, input), { message })
})

it('does not rotate to a truncated key', async () => {
  const before = await stored('platform/tls', 'key')
  const { status, stdout, stderr } = await plenum('rotate platform/tls --yes', CUT)
  expect([status, stdout + stderr]).toEqual([1, expect.stringContaining('truncated PEM data')])
  expect(await stored('platform/tls', 'key')).toBe(before)
})

it.each([
  ['one \n', 'one ', /ends with a space/],
  ['two\n\n', 'two\n', /ends with an empty line/],
  ['three\r\n', 'three', /^using Vault at \S+\nsaved/],
])('stores the piped value %j, and warns about stray whitespace', async (input, value, message) => {
  expect((await plenum('set box password --yes', input)).stderr).toMatch(message)
  expect(await stored('box', 'password')).toBe(value)
})

it('generates a Fernet key, and warns before a key is dropped', async () => {
  const old = await stored('platform/fernet', 'value')
  expect(old).toMatch(/^[\w-]{43}=$/)
  const next = Buffer.alloc(32, 7).toString('base64')
  const replaced = await plenum('set platform/fernet value --dry-run --trust', next)
  expect(replaced.stdout).toMatch(/can no longer read the database rows[^]*airflow rotate-fernet-key/)
  const added = await plenum('set platform/fernet value --yes', `${next},${old}`)
  expect([added.status, added.stdout]).toEqual([0, expect.not.stringContaining('unreadable')])
})

it('fills two prompt fields from pipes, and `verify` fails in between', async () => {
  declare('bank: { connections: { bank: { conn_type: http, login: { prompt: Who }, password: { prompt: What } } } }')
  const up = await plenum('up --yes')
  expect(up.stdout + up.stderr).toContain('plenum set ID FIELD')
  const first = await plenum('set bank password --yes', 'second')
  expect([first.status, first.stdout]).toEqual([0, expect.stringContaining('`plenum set bank login`')])
  const between = await plenum('verify')
  expect([between.status, between.stdout]).toEqual([1, expect.stringMatching(/x connection +bank +login .* no value/)])
  await plenum('set bank login --yes', 'first')
  expect([await stored('bank', 'login'), await stored('bank', 'password')]).toEqual(['first', 'second'])
  expect([(await plenum('verify')).status, (await plenum('plan --exit-code')).status]).toEqual([0, 0])
})

it('keeps a JSON variable JSON, unless --allow-invalid is passed', async () => {
  await plenum('add variable crates --project platform --yes', '{"rows": 10}')
  expectRefusal(await plenum('set crates --yes', '{"rows": 20,}'), { message: /not valid JSON[^]*--allow-invalid/ })
  expect(await stored('crates', 'value')).toBe('{"rows": 10}')
  await plenum('set crates --yes --allow-invalid', 'none')
  expect(await stored('crates', 'value')).toBe('none')
})

it('moves a Snowflake connection to a key one field at a time, and `verify` fails in between', async () => {
  const given = { conn_type: 'snowflake', host: 'acme-eu.snowflakecomputing.com', login: 'u', password: 'old' }
  const added = await plenum('add connection snow --project platform --yes', JSON.stringify(given))
  expect(added.stdout).toMatch(/echo acme-eu \| plenum set snow extra.account[^]*plenum rotate snow/)
  put('snow.json', JSON.stringify({ imported: { ...given, extra: '{"account": "acme"}' } }))
  const imported = await plenum('import airflow-export snow.json --project platform --yes')
  expect([imported.status, imported.stderr]).toEqual([0, expect.stringContaining('plenum rotate imported')])
  const doctor = await plenum(`doctor --no-tools --fail-on warning --address ${target.address}`)
  expect([doctor.status, doctor.stdout]).toEqual([0, expect.stringMatching(/plenum.yaml:\S+ +snow logs in/)])
  expect(doctor.stdout).toContain('imported logs in')
  expect((await plenum('set snow extra.private_key_content --yes', PEM)).stdout).toContain('password --unset')
  expect(atob(await stored('snow', 'extra.private_key_content'))).toBe(PEM)
  const verify = await plenum('verify --json')
  expect([verify.status, JSON.parse(verify.stdout).values]).toMatchObject([
    1,
    [
      { field: 'extra.account' },
      { field: 'extra.authenticator', severity: 'warning' },
      { field: 'extra.private_key_content' },
    ],
  ])
  await plenum('set snow extra.account --yes', 'acme-eu')
  await plenum('set snow extra.authenticator --yes', 'SNOWFLAKE_JWT')
  await plenum('set snow password --unset --yes')
  await plenum('set snow extra.session_parameters --yes', '{"QUERY_TAG": "nightly"}')
  expect(await stored('snow', 'extra.session_parameters.QUERY_TAG')).toBe('nightly')
  expect((await plenum('verify')).status).toBe(0)
})

it('takes a key file for SSH and Google', async () => {
  const locked = createPrivateKey(PEM).export({
    type: 'pkcs1',
    format: 'pem',
    cipher: 'aes-128-cbc',
    passphrase: 'tide',
  })
  put('locked.pem', locked)
  await plenum(
    'add connection drop --project platform --type sftp --private-key-file locked.pem --password-stdin --yes',
    'tide',
  )
  expect(await stored('drop', 'extra.private_key_passphrase')).toBe('tide')
  // The hook would send a password to the server.
  expect((await plenum('show drop --reveal password')).status).not.toBe(0)
  await plenum('add connection query --project platform --type gcpbigquery --private-key-file key.json --yes')
  expect(JSON.parse(await stored('query', 'extra.keyfile_dict'))).toEqual(JSON.parse(KEY_FILE))
})

it('masks a webhook URL whose token is a UUID', async () => {
  const url = `https://ping.test/${randomUUID()}`
  await plenum(
    'add connection ping --project platform --yes',
    JSON.stringify({ conn_type: 'slack', host: url, password: 'p', extra: { base_url: url } }),
  )
  const { status, stdout } = await plenum('show ping')
  expect([status, stdout]).toEqual([0, expect.not.stringContaining(url.slice(-12))])
})

it('masks an API key in the login', async () => {
  const login = 'PKQWMNBV7XCZLKJHGFDS'
  await plenum('add connection keyed --project platform --yes', JSON.stringify({ conn_type: 'http', login }))
  expect(await plenum('show keyed')).toMatchObject({ status: 0, stdout: expect.not.stringContaining(login) })
})

it('`up` and `import` warn about malformed values and write them, while `verify` and `why` fail', async () => {
  put('cut.pem', CUT)
  declare('app: { connections: { db: { conn_type: Postgres } }, secrets: { tls: { key: { file: ./cut.pem } } } }')
  const up = await plenum('up --yes')
  expect([up.status, up.stderr]).toEqual([
    0,
    expect.stringMatching(/db: conn_type contains upper-case[^]*app\/tls: key contains truncated PEM data/),
  ])
  put('export.json', JSON.stringify({ cloud: { conn_type: 'google_cloud_platform', extra: '{"keyfile_dict": "{"}' } }))
  const imported = await plenum('import airflow-export export.json --project app --yes')
  expect([imported.status, imported.stderr]).toEqual([0, expect.stringContaining('cloud: extra.keyfile_dict is not')])
  await target.request('POST', 'secret/data/projects/platform/fernet', { body: { data: { value: BODY } } })

  const verify = await plenum('verify --json')
  expect(verify.status).toBe(1)
  expect(JSON.parse(verify.stdout).values).toMatchObject([
    { id: 'cloud', field: 'extra.keyfile_dict', severity: 'error' },
    { id: 'db', field: 'conn_type', severity: 'error' },
    { id: 'app/tls', field: 'key', severity: 'error' },
    { id: 'platform/fernet', field: 'value', severity: 'error' },
  ])
  expect((await plenum('monitor --once')).stdout).toContain('connection db: conn_type contains upper-case letters')
  const why = await plenum('why cloud')
  expect([why.status, why.stdout]).toEqual([1, expect.stringContaining('extra.keyfile_dict is not a JSON object')])
  expect((await plenum('set cloud password --yes', 'another field')).status).toBe(0)
})
