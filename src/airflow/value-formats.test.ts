import { generateKeyPairSync } from 'node:crypto'
import { rootCertificates } from 'node:tls'
import { describe, expect, it } from 'vitest'
import { type Json, sensitive } from '../base/sensitive/index.ts'
import { connectionProblems, dropsFernetKey, fernetKeyProblems, valueProblems } from './value-formats.ts'

const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
const PEM = privateKey.export({ type: 'pkcs8', format: 'pem' })
const LINES = PEM.split('\n')
const CUT = LINES.slice(0, 2).join('\n')
const ESCAPED = PEM.replaceAll('\n', String.raw`\n`)
const JOINED = PEM.replaceAll('\n', ' ')
const keyFile = (key: string) => ({ type: 'service_account', private_key: key, client_email: 'a', token_uri: 'b' })
const KEY_FILE = JSON.stringify(keyFile(PEM), null, 2)

describe('a connection', () => {
  it.each<[string, string, Json, string?]>([
    ['google_cloud_platform', 'keyfile_dict', KEY_FILE],
    ['google_cloud_platform', 'keyfile_dict', keyFile(ESCAPED)],
    ['google_cloud_platform', 'keyfile_dict', ''],
    ['google_cloud_platform', 'keyfile_dict', '{', 'error'],
    ['google_cloud_platform', 'keyfile_dict', JSON.stringify(KEY_FILE), 'error'],
    ['google_cloud_platform', 'keyfile_dict', keyFile(CUT), 'error'],
    ['google_cloud_platform', 'keyfile_dict', '{"type": "authorized_user"}', 'warning'],
    ['gcpbigquery', 'extra__google_cloud_platform__keyfile_dict', KEY_FILE.slice(0, -5), 'error'],
    ['google_cloud_platform', 'credential_config_file', '/etc/federation.json'],
    ['google_cloud_platform', 'credential_config_file', '{"type":', 'error'],
    ['yandexcloud', 'service_account_json', '{', 'error'],
    ['azure', 'key_json', { clientId: 'a' }],
    ['azure', 'key_json', '{"clientId": "a"}', 'error'],
    ['git', 'private_key', PEM.replaceAll('\n', '\r\n')],
    ['ssh', 'private_key', JOINED, 'error'],
    ['sftp', 'private_key', ESCAPED, 'error'],
    ['snowflake', 'private_key_content', JOINED],
    ['snowflake', 'private_key_content', btoa(PEM)],
    ['snowflake', 'private_key_content', ESCAPED, 'error'],
    ['http', 'tls', { key: CUT }, 'error'],
  ])('%#: %s with %s', (connType, key, value, severity) => {
    const problems = connectionProblems({
      connId: 'c',
      connType,
      extra: sensitive({ account: 'a', authenticator: 'SNOWFLAKE_JWT', [key]: value }),
    })
    expect(problems.map((one) => one.severity)).toEqual(severity === undefined ? [] : [severity])
    expect(JSON.stringify(problems)).not.toContain(LINES[1]?.slice(0, 12))
  })

  it.each([
    ['Postgres', ['change it to postgres']],
    ['PostgreSQL', ['change it to postgres']],
    ['Azure-Cosmos', ['change it to azure_cosmos']],
    ['postgres', []],
    ['Generic', []],
    ['OurOwnType', []],
  ])('of type %s', (connType, hints) => {
    expect(connectionProblems({ connId: 'c', connType }).map(({ hint }) => hint)).toEqual(hints)
  })
})

describe('any other value', () => {
  const problems = (text: string) =>
    valueProblems(['value'], sensitive(text)).map((one) => `${one.severity}: ${one.text}`)

  it.each([
    PEM,
    KEY_FILE,
    rootCertificates.join('\n'),
    `Bag Attributes\n    friendlyName: a\n${PEM}`,
    privateKey.export({ type: 'pkcs1', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'test' }),
    '-----BEGIN PGP SIGNED MESSAGE-----\n\nhi\n-----BEGIN PGP SIGNATURE-----\n\nabc\n-----END PGP SIGNATURE-----',
    JSON.stringify({ key: PEM }),
    'grep -- "-----BEGIN CERTIFICATE-----" file',
    '{{ ds }}',
  ])('%# is accepted', (text) => {
    expect(problems(text)).toEqual([])
  })

  it.each([
    [CUT, /^error: .*truncated PEM/],
    [LINES.slice(1).join('\n'), /^error: .*truncated PEM/],
    [PEM + CUT, /^error: .*truncated PEM/],
    [LINES.toSpliced(2, 1).join('\n'), /^warning: .*incomplete/],
    [ESCAPED, /^warning: .*instead of line breaks/],
    [JOINED, /^warning: .*not on separate lines/],
    [`"${PEM}"`, /^warning: .*not on separate lines/],
    ['{', /^warning: .*not a JSON object/],
    [KEY_FILE.slice(0, 80), /^warning: .*not a JSON object/],
  ])('%# is reported', (text, expected) => {
    expect(problems(text)).toEqual([expect.stringMatching(expected)])
  })
})

describe('a Fernet key', () => {
  const [a = '', b = ''] = [0xfb, 1].map((byte) => Buffer.alloc(32, byte).toString('base64'))

  it('identifies an invalid key in a list by its position', () => {
    expect(fernetKeyProblems(['value'], sensitive(`${b}, ${b}`))).toEqual([])
    for (const lax of [`${b}, ${a}`, `"${b}"`, `${b}=`, b.slice(0, -1)])
      expect(fernetKeyProblems(['value'], sensitive(lax))).toMatchObject([{ severity: 'warning' }])
    expect(fernetKeyProblems(['value'], sensitive(`${a},${b.slice(0, -2)}`))).toMatchObject([
      { severity: 'error', text: 'is not a valid Fernet key (key 2 of 2)' },
    ])
  })

  it.each([
    [a, b, true],
    [`${b},${a}`, b, true],
    [a, `${b},${a}`, false],
    [a, a.replaceAll('+', '-').replaceAll('/', '_'), false],
    ['never-valid', a, false],
  ])('%#: detects whether a change drops a key', (before, after, isDropped) => {
    expect(dropsFernetKey(sensitive(before), sensitive(after))).toBe(isDropped)
  })
})
