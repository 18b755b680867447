import { expect, it } from 'vitest'
import { parse } from 'yaml'
import * as z from 'zod'
import { HEAD, load, loaded, messagesOf, ownFile, project } from './hub-text.helper.ts'
import { hubJsonSchema, projectJsonSchema } from './index.ts'

const editorAccepts = (schema: object, text: string): boolean =>
  z.fromJSONSchema(schema as z.core.JSONSchema.JSONSchema).safeParse(parse(text)).success
const [HUB, PROJECT] = [hubJsonSchema(), projectJsonSchema()]
const SOME = project('variables: { a: b }')
const connection = (line: string): string => `connections:\n  db:\n    conn_type: http\n    ${line}\n`

it.each([
  ['a quoted version', SOME.replace('version: 1', 'version: "1"')],
  ['empty projects', `${HEAD}projects:\n`],
  ['an empty project', `${HEAD}projects:\n  trading:\n`],
  ['empty top-level keys', `${SOME}vault:\nenv_files:\nenvironments:\n`],
  ['empty options', SOME.replace('"4.8"', '"4.8", options: null')],
])('Plenum and editors accept %s', (_, text) => {
  expect([...loaded(text).environments.keys()]).toEqual(['dev'])
  expect(editorAccepts(HUB, text)).toBe(true)
})

it.each([
  ['owner:\nconnections:\nvariables:\nsecrets:\n', []],
  [connection(['description', 'host', 'port', 'schema', 'login', 'extra:'].join(':\n    ')), ['conn_type']],
])('a project and its own file may have %j', (lines, fields) => {
  for (const hub of [loaded(project(lines)), loaded(...ownFile(lines))])
    expect(hub.entries.flatMap((entry) => [...entry.fields.keys()])).toEqual(fields)
  expect([editorAccepts(HUB, project(lines)), editorAccepts(PROJECT, lines)]).toEqual([true, true])
})

it.each([
  ['a password', project(connection('password:'))],
  ['a connection', project('connections:\n  db:')],
  ['teams', `${SOME}teams:\n`],
  ["an environment's env_files", `${SOME}environments:\n  dev:\n    vault: embedded\n    env_files:\n`],
])('Plenum and editors reject %s without a value', (_, text) => {
  expect([load(text).kind, editorAccepts(HUB, text)]).toEqual(['errors', false])
})

it('overrides still remove a field with null, and add to an empty project', () => {
  const overrides = '{ trading: { connections: { db: { host: null } } }, other: { variables: { a: b } } }'
  const text = `${project(connection('host: h'))}  other:\nenvironments: { dev: { vault: embedded, overrides: ${overrides} } }`
  expect(loaded(text).entries.map(({ id, fields }) => [id, ...fields.keys()])).toEqual([
    ['db', 'conn_type'],
    ['a', 'value'],
  ])
})

it('keeps an unquoted 2.10', () => {
  const text = SOME.replace('"3.3"', '2.10')
  expect(JSON.stringify(loaded(text).airflow)).toBe(JSON.stringify(loaded(SOME.replace('3.3', '2.10')).airflow))
  expect([messagesOf(load(text)), editorAccepts(HUB, text)]).toEqual([[], true])
})
