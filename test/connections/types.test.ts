/** Compares Plenum's verdict on a connection with what the real hook makes of it. */
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { JsonObject } from '../../src/airflow/index.ts'
import { encodeSnowflakeKey } from '../../src/airflow/snowflake.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { problemsOfData } from '../../src/hub/index.ts'
import { DRIVERS_PYTHON } from './drivers.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-types-'))
afterAll(() => rmSync(folder, { recursive: true }))

// PYTHONPATH can put another version of the Snowflake provider first.
const env = { HOME: folder, AIRFLOW_HOME: folder, PYTHONPATH: process.env['PYTHONPATH'] }
const python = (args: string[], input = '') =>
  execFileSync(DRIVERS_PYTHON, args, { env, input, encoding: 'utf8', stdio: 'pipe' }).trim().split('\n').at(-1) ?? ''
const VERSION = 'from importlib.metadata import version; print(version("apache-airflow-providers-snowflake"))'
const airflow = { version: '3.4', snowflakeProvider: python(['-c', VERSION]) }

const PHRASE = 'tide table'
const rsa = generateKeyPairSync('rsa', { modulusLength: 1024 })
const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const pem = ({ privateKey }: { privateKey: KeyObject }, type: 'pkcs1' | 'pkcs8' | 'sec1', cipher?: string) =>
  privateKey.export({ type, format: 'pem', ...(cipher && { cipher, passphrase: PHRASE }) })
function openssh(type: string, passphrase: string): string {
  const file = join(folder, type + passphrase)
  execFileSync('ssh-keygen', ['-q', '-a', '1', '-C', 'test', '-t', type, '-N', passphrase, '-f', file])
  return readFileSync(file, 'utf8')
}
const PLAIN = pem(rsa, 'pkcs8')
const pkcs8 = (...args: string[]) =>
  execFileSync('openssl', ['pkcs8', '-topk8', '-passout', `pass:${PHRASE}`, ...args], {
    input: PLAIN,
    encoding: 'utf8',
  })

const OPEN = { pkcs8: PLAIN, pkcs1: pem(rsa, 'pkcs1'), openssh: openssh('ed25519', ''), ecdsa: openssh('ecdsa', '') }
const WHOLE = {
  ...OPEN,
  sec1: pem(ec, 'sec1'),
  'locked pkcs8': pem(rsa, 'pkcs8', 'aes-256-cbc'),
  'locked des3': pkcs8('-v2', 'des3'),
  'locked v1': pkcs8('-v1', 'PBE-SHA1-3DES'),
  'locked scrypt': pkcs8('-scrypt'),
  'locked pkcs1': pem(rsa, 'pkcs1', 'aes-128-cbc'),
  'locked openssh': openssh('ecdsa', PHRASE),
  public: rsa.publicKey.export({ type: 'spki', format: 'pem' }),
}
const EDITS: Record<string, (key: string) => string> = {
  crlf: (key) => key.replaceAll('\n', '\r\n'),
  trimmed: (key) => key.trim(),
  indented: (key) => key.replaceAll(/^/gm, '  '),
  joined: (key) => key.replaceAll('\n', ' '),
  escaped: (key) => key.replaceAll('\n', String.raw`\n`),
  quoted: (key) => `"${key}"`,
  'after a blank line': (key) => `\n${key}`,
  'before a blank line': (key) => `${key}\n`,
  'with a heading': (key) => `Bag Attributes\n${key}`,
  'without a line': (key) => key.split('\n').toSpliced(3, 1).join('\n'),
  'body only': (key) => key.replaceAll(/-----.*|\n/g, ''),
}
const KEYS = [
  ...Object.entries(WHOLE).flatMap(([name, key]) =>
    ['', PHRASE, ` ${PHRASE}\n`, 'wrong'].map((phrase) => ({
      name: `${name}, ${JSON.stringify(phrase)}`,
      key,
      phrase,
    })),
  ),
  ...Object.entries(OPEN).flatMap(([name, key]) =>
    Object.entries(EDITS).map(([how, edit]) => ({ name: `${name} ${how}`, key: edit(key), phrase: '' })),
  ),
]

const snowflake = (extra: JsonObject, password = '') => ({
  conn_type: 'snowflake',
  login: 'u',
  password,
  extra: { account: 'a', ...extra },
})
const ssh = (extra: JsonObject) => ({ conn_type: 'ssh', host: 'localhost', login: 'u', extra })
const google = (extra: JsonObject) => ({ conn_type: 'google_cloud_platform', extra })
const aws = (extra: JsonObject) => ({ conn_type: 'aws', login: 'id', password: 'secret', extra })
const FILE = { type: 'service_account', private_key: PLAIN, client_email: 'a@b.test', token_uri: 'http://localhost' }
const STORED = encodeSnowflakeKey(PLAIN, airflow)

const CASES: (readonly [string, JsonObject])[] = [
  ...KEYS.flatMap(({ name, key, phrase }) => [
    [name, snowflake({ private_key_content: key }, phrase)] as const,
    [`${name} in base64`, snowflake({ private_key_content: btoa(key).replaceAll(/.{76}/g, '$&\n') }, phrase)] as const,
    [name, ssh({ private_key: key, ...(phrase && { private_key_passphrase: phrase }) })] as const,
    ...(phrase ? [] : [[name, google({ keyfile_dict: JSON.stringify({ ...FILE, private_key: key }) })] as const]),
  ]),
  ['converted', snowflake({ private_key_content: STORED })],
  [
    'converted and locked',
    snowflake({ private_key_content: encodeSnowflakeKey(WHOLE['locked pkcs1'], airflow) }, PHRASE),
  ],
  ['prefixed key', snowflake({ extra__snowflake__private_key_content: STORED }, 'old')],
  ['unused prefixed key', snowflake({ private_key_content: STORED, extra__snowflake__private_key_content: 'x' })],
  ['prefixed account', { conn_type: 'snowflake', password: 'p', extra: { extra__snowflake__account: 'a' } }],
  ['host only', { conn_type: 'snowflake', host: 'a.snowflakecomputing.com', password: 'p' }],
  ['token', snowflake({ authenticator: 'programmatic_access_token', private_key_content: '' }, 'token')],
  ['key and path', snowflake({ private_key_content: STORED, private_key_file: '/key' })],
  ['key and path', ssh({ private_key: OPEN.openssh, key_file: '/key' })],
  ['object', google({ keyfile_dict: FILE, is_anonymous: false })],
  ['prefixed', google({ extra__google_cloud_platform__keyfile_dict: FILE })],
  ...['key_path', 'key_secret_name', 'credential_config_file'].map(
    (key) => [key, google({ keyfile_dict: FILE, [key]: 'x' })] as const,
  ),
  ...Object.keys(FILE).map(
    (key) => [`no ${key}`, google({ keyfile_dict: JSON.stringify({ ...FILE, [key]: undefined }) })] as const,
  ),
  ...[{ read_timeout: 5 }, '{"read_timeout": 5}'].flatMap((value) => [
    [typeof value, snowflake({ session_parameters: value }, 'p')] as const,
    ...['config_kwargs', 'service_config', 'assume_role_kwargs'].map(
      (key) => [`${key} ${typeof value}`, aws({ role_arn: 'arn', [key]: value })] as const,
    ),
  ]),
  ['id only', { conn_type: 'aws', login: 'id' }],
  ['secret only', { conn_type: 'aws', password: 'secret' }],
  ['in extra', { conn_type: 'aws', login: 'x', extra: { aws_access_key_id: 'id', aws_secret_access_key: 's' } }],
  ...['slack', 'slackwebhook'].flatMap((type) =>
    ['', 'T/B/x'].map((password) => [password, { conn_type: type, password }] as const),
  ),
]

it('reports an error exactly where the hook fails, or says that it did not check', { timeout: 180_000 }, () => {
  const input = JSON.stringify(CASES.map(([, data]) => data))
  const failures: (string | null)[] = JSON.parse(python([join(import.meta.dirname, 'load_hooks.py')], input))
  const verdicts = CASES.map(([name, data], index) => {
    const problems = problemsOfData({ kind: 'connection', id: 'c' }, sensitive(data), airflow)
    const plenum = problems.find(({ severity }) => severity === 'error')?.text ?? null
    const isUnchecked = name.startsWith('locked openssh') && plenum === null && problems.length > 0
    return { type: data['conn_type'], name, plenum, hook: failures[index], isUnchecked }
  })
  const differing = verdicts.filter(
    ({ plenum, hook, isUnchecked }) => !isUnchecked && (plenum === null) !== (hook === null),
  )
  expect(differing.map((one) => JSON.stringify(one))).toEqual([])
  expect(verdicts.filter(({ name }) => name.startsWith('converted')).map(({ hook }) => hook)).toEqual([null, null])
})
