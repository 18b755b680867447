import { expect, it } from 'vitest'
import { HEAD, load, messagesOf, ownFile, project } from './hub-text.helper.ts'

const environment = (keys: string): string => `environments: { dev: { ${keys} } }\n`
const overriding = (section: string): string =>
  environment(`vault: embedded, overrides: { trading: { ${section}: { db: { host: h } } } }`)
const DB = '{ db: { conn_type: http } }'

it.each([
  ['connections', project(`conections: ${DB}`)],
  ['connections', project(`connections: {}\nconections: ${DB}`)],
  ['connections', project(`conections: ${DB}`) + overriding('connections')],
  ['connections', project(`connections: ${DB}`) + overriding('conections')],
  ['projects', `${HEAD}projcts: { trading: { connections: ${DB} } }`],
  ['file', `${HEAD}projects: { trading: { flie: trading.yaml } }`],
  ['uri', project('connections: { db: { uir: { env: URL } } }')],
  ['external', project('connections: { db: { exernal: true } }')],
  ['external', project('variables: { a: { exernal: true } }')],
  ['external', project('secrets: { a: { exernal: true } }')],
  ['env', project('variables: { a: { evn: API_HOST } }')],
  ['env', project('connections: { db: { conn_type: http, extra: { a: { evn: API_HOST } } } }')],
  ['shared', project('variables: { a: { value: 1, shred: true } }')],
  ['rotate', project('secrets: { a: { key: { generate: {} }, roate: { by: hand } } }')],
  ['every', project('secrets: { a: { key: { generate: {} }, rotate: { by: hand, field: key, evry: 9d } } }')],
  ['token', project('variables: {}') + environment('vault: { address: "https://v", auth: { tokn: { env: T } } }')],
])('suggests %s, and reports nothing as missing: %j', (word, text) => {
  const messages = messagesOf(load(text, { references: 'unchecked' })).filter(
    ({ code }) => code !== 'hub-empty-project',
  )
  expect(messages.map(({ hint }) => hint)).toEqual([expect.stringContaining(`did you mean ${word}?`)])
})

it("suggests a key in a project's own file", () => {
  expect(messagesOf(load(...ownFile(`owner: me\nconections: ${DB}`)))[0]?.hint).toBe('did you mean connections?')
})

it.each([`${HEAD}conections: ${DB}`, `${HEAD}projects: { connections: ${DB} }`])(
  'explains where entries belong: %j',
  (text) => {
    const errors = messagesOf(load(text)).filter(({ code }) => code !== 'hub-empty-project')
    expect(errors.map(({ hint }) => hint)).toEqual([expect.stringContaining('move connections under a project')])
  },
)

it.each(['{ end: NOW }', '{ files: [a] }', '{ internal: false }', '{ value: 1, label: true }'])(
  'treats the variable value %s as plain data',
  (value) => {
    expect(messagesOf(load(project(`variables: { a: ${value} }`)))).toEqual([])
  },
)
