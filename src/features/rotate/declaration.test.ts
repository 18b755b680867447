import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { sensitive } from '../../base/sensitive/index.ts'
import { flattenData, loadHub } from '../../hub/index.ts'
import { suggestDeclaration, whyNoRule, withSuggestion } from './declaration.ts'

function declare(kind: string, lines: readonly string[]) {
  const head =
    'version: 1\nhub: h\nairflow: { version: "3.3", provider: "4.8" }\nteams: together\nprojects:\n  b: {}\n  a:'
  const text = [head, `    ${kind}s:`, ...lines.map((line) => `      ${line}`)].join('\n')
  const loaded = loadHub({ file: '/hub/plenum.yaml', text, env: new Map(), files: new Map(), references: 'unchecked' })
  expect(loaded.errors ?? []).toEqual([])
  return loaded.hub.entries[0]
}

const SNOWFLAKE = { conn_type: 'snowflake', login: 'SECRET', password: 'SECRET' }
const DATABASE = { conn_type: 'postgres', host: 'SECRET', port: 5433, password: 'SECRET', extra: { 'a.b': { on: 1 } } }

it.each([
  ['connection', ', share_with: [b]', DATABASE, 'postgres', 'password'],
  ['connection', '', { conn_type: 'http', extra: { page: 1, api_token: 'SECRET' } }, 'hand', 'extra.api_token'],
  ['connection', '', SNOWFLAKE, 'snowflake', 'extra.private_key_content'],
  [
    'connection',
    '',
    { ...SNOWFLAKE, extra: { private_key_content: 'SECRET' } },
    'snowflake',
    'extra.private_key_content',
  ],
  ['connection', '', { ...SNOWFLAKE, extra: { authenticator: 'programmatic_access_token' } }, 'hand', 'password'],
  ['connection', '', { conn_type: 'aws', login: 'SECRET', password: 'SECRET' }, 'hand', ['login', 'password']],
  [
    'connection',
    ', test: { path: /me }',
    { conn_type: 'http', password: 'SECRET', extra: { api_secret: 'SECRET' } },
    'hand',
    ['password', 'extra.api_secret'],
  ],
  [
    'connection',
    '',
    { conn_type: 'ssh', extra: { private_key_passphrase: 'SECRET', private_key: 'SECRET' } },
    'hand',
    'extra.private_key',
  ],
  [
    'connection',
    '',
    { conn_type: 'gcpbigquery', extra: { keyfile_dict: { type: 'SECRET', private_key: 'SECRET' } } },
    'hand',
    'extra.keyfile_dict.private_key',
  ],
  ['secret', '', { url: 'SECRET', api_key: 'SECRET', api_secret: 'SECRET' }, 'hand', ['api_key', 'api_secret']],
  [
    'connection',
    '',
    { conn_type: 'http', login: 'SECRET7XCZLKJHGFDSQW', password: 'SECRET' },
    'hand',
    ['login', 'password'],
  ],
  ['variable', ', shared: true', { value: 'SECRET' }, 'hand', 'value'],
  ['secret', '', { key: 'SECRET', 'key id': 'SECRET' }, 'hand', 'key'],
])(
  'declares every field of an external %s, keeps its sharing and includes no secret',
  (kind, sharing, data, by, field) => {
    const declared = declare(kind, [`one: { external: true${sharing} }`])
    const fields = flattenData(kind, sensitive(data))
    const suggestion = suggestDeclaration({ ...declared, declared }, fields, '90d')
    const written = withSuggestion(declared, parse(`{ external: true${sharing} }`), suggestion)
    const [{ isWhole }, lines] = [suggestion, [`one: ${JSON.stringify(written)}`]]
    const now = declare(kind, lines)
    expect([isWhole, now.id, now.sharedWith, now.test]).toEqual([true, declared.id, declared.sharedWith, declared.test])
    expect([now.rotate.by, now.rotate.fields ?? now.rotate.field]).toEqual([by, field])
    expect(new Set(now.fields.keys())).toEqual(new Set(fields.keys()))
    expect(lines.join()).not.toContain('SECRET')
  },
)

it.each([
  ['{ generate: {} }', {}],
  ['{ env: PASSWORD }', { password: { prompt: 'password' } }],
])('suggests only the necessary changes if the password is %s', (source, more) => {
  const declared = declare('connection', [`one: { conn_type: postgres, password: ${source} }`])
  expect(suggestDeclaration({ ...declared, declared }, flattenData('connection', sensitive(DATABASE)), '90d')).toEqual({
    isWhole: false,
    keys: { ...more, rotate: { every: '90d', by: 'postgres' } },
  })
})

it.each([
  [{ kind: 'secret', declared: { isFernetKey: true } }, { value: 'SECRET' }, 'rotate-fernet-key'],
  [{ kind: 'connection' }, { ...SNOWFLAKE, extra: { private_key_file: '/key.p8' } }, 'its key is a file'],
  [{ kind: 'connection' }, { conn_type: 'aws', extra: { role_arn: 'role' } }, 'nothing to rotate'],
])('suggests no rule for %j with %j', (entry, data, advice) => {
  expect(whyNoRule({ id: 'one', ...entry }, flattenData(entry.kind, sensitive(data)))).toContain(advice)
})
