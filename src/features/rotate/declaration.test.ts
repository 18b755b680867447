import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { flattenData, loadHub } from '../../hub/index.ts'
import { suggestDeclaration } from './declaration.ts'

function declare(kind: string, lines: readonly string[]) {
  const head =
    'version: 1\nhub: h\nairflow: { version: "3.3", provider: "4.8" }\nteams: together\nprojects:\n  b: {}\n  a:'
  const text = [head, `    ${kind}s:`, ...lines.map((line) => `      ${line}`)].join('\n')
  const loaded = loadHub({ file: '/hub/plenum.yaml', text, env: new Map(), files: new Map(), references: 'unchecked' })
  expect(loaded.errors ?? []).toEqual([])
  return loaded.hub.entries[0]
}

const DATABASE = { conn_type: 'postgres', host: 'SECRET', port: 5433, password: 'SECRET', extra: { 'a.b': { on: 1 } } }

it.each([
  ['connection', ', share_with: [b]', DATABASE, 'postgres', 'password'],
  ['connection', '', { conn_type: 'http', extra: { page: 1, api_token: 'SECRET' } }, 'hand', 'extra.api_token'],
  ['variable', ', shared: true', { value: 'SECRET' }, 'hand', 'value'],
  ['secret', '', { key: 'SECRET', 'key id': 'SECRET' }, 'hand', 'key'],
])(
  'declares every field of an external %s, keeps its sharing and includes no secret',
  (kind, sharing, data, by, field) => {
    const declared = declare(kind, [`one: { external: true${sharing} }`])
    const fields = flattenData(kind, sensitive(data))
    const { isWhole, lines } = suggestDeclaration({ ...declared, declared }, fields)
    const now = declare(kind, lines)
    expect([isWhole, now.id, now.sharedWith]).toEqual([true, declared.id, declared.sharedWith])
    expect(now.rotate).toMatchObject({ by, field })
    expect(new Set(now.fields.keys())).toEqual(new Set(fields.keys()))
    expect(lines.join()).not.toContain('SECRET')
  },
)

it.each([
  ['{ generate: {} }', []],
  ['{ env: PASSWORD }', ['password: { prompt: password }']],
])('suggests only the necessary changes if the password is %s', (source, more) => {
  const declared = declare('connection', [`one: { conn_type: postgres, password: ${source} }`])
  expect(suggestDeclaration({ ...declared, declared }, flattenData('connection', sensitive(DATABASE)))).toEqual({
    isWhole: false,
    lines: [...more, 'rotate: { every: 90d, by: postgres }'],
  })
})
