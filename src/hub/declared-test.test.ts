import { expect, it } from 'vitest'
import { load, loaded, messagesOf, ownFile, project } from './hub-text.helper.ts'
import { mergeEntry } from './override-merge.ts'

const api = (keys: string): string => `connections:\n  api: { ${keys} }\n`

it.each(['external: true', 'conn_type: http', 'uri: "http://api"'])(
  "reads a test beside %s in a team's file",
  (keys) => {
    const [entry] = loaded(...ownFile(api(`${keys}, test: { path: "/v1/me?a=1", send: [extra.api_secret] }`))).entries
    expect(entry.test).toEqual({ path: '/v1/me?a=1', send: ['extra.api_secret'] })
  },
)

it.each([
  ...['https://other/', '//other/', '@other/', '.other/', '/\\other', '/a\r\nHost: other'].map((path) => ({ path })),
  ...['hooks.Hook.check', 'hooks:Hook.check()', '.hooks:check', 'hooks:a.b.c'].map((call) => ({ call })),
  { path: '/a', call: 'hooks:check' },
  { pth: '/a' },
  { send: 'extra.api_secret' },
  '/a',
])('rejects the test %j', (test) => {
  expect(messagesOf(load(project(api(`external: true, test: ${JSON.stringify(test)}`))))).toMatchObject([
    { code: 'hub-type' },
  ])
})

it('rejects a path for another type than http', () => {
  expect(load(project(api('conn_type: ssh, test: { path: /a }'))).kind).toBe('errors')
})

const test = { path: '/a' }

it.each([
  [{ conn_type: 'http', test }, { external: true }, { external: true, test }],
  [{ conn_type: 'http', test }, { external: true, test: null }, { external: true }],
  [{ external: true }, { test }, { external: true, test }],
])('merges %j with the override %j', (base, over, merged) => {
  expect(mergeEntry('connections', base, over, false).value).toEqual(merged)
})
