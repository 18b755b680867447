import { describe, expect, it } from 'vitest'
import { HEAD, load, messagesOf, project, type World } from '../hub-text.helper.ts'
import { connection, hub, prod, secret, variable, withVault } from './one-line.helper.ts'

describe('hints', () => {
  const hintOf = (text: string, world: World = {}) => messagesOf(load(text, world))[0]?.hint

  it.each([
    ['con_type', project('connections:\n  a: { con_type: x }'), 'did you mean conn_type?'],
    ['username', connection('username: x'), 'did you mean login?'],
    ['conn_host', connection('conn_hots: x'), 'did you mean host?'],
    ['an environment', prod('{ address: https://v, ca_certt: x }'), 'did you mean ca_cert?'],
    ['a project', project('conections: {}'), 'did you mean connections?'],
    ['a top-level key', hub(`${HEAD}enviroments: {}`), 'did you mean environments?'],
    ['a kind', connection('password: { evn: X }'), 'did you mean env?'],
    [
      'connections at the top level',
      hub(`${HEAD}connections: {}`),
      'move connections under a project: projects: { my-project: { connections: … } }',
    ],
    [
      'an invalid URI',
      project('connections:\n  a: { uri: x }'),
      'use the format type://login:password@host:port/schema?key=value and percent-encode each part',
    ],
    ['${NAME}', connection('host: "${DB_HOST}"'), 'use { env: DB_HOST } instead'],
    [
      '${NAME} in a string',
      connection('host: "${DB_HOST}.x"'),
      'put the whole string in an environment variable and use { env: … }',
    ],
    ['${name}', variable('a', '${planted}'), 'use { env: … } instead'],
    [
      'a merge key',
      connection('"<<": x'),
      'merge keys are not supported: repeat the keys, or use an alias for a whole value',
    ],
    ['a no-break space', `${HEAD}projects:\u00A0{}`, 'replace it with a regular space'],
    ['a boolean login', connection('login: true'), 'put the value in quotes'],
    ['data/ in a path', withVault('{ connections: data/airflow/connections }'), 'use airflow/connections instead'],
    [
      'mount and data/ in a reference',
      secret('{ k: { vault: { path: secret/data/a/b, field: f } } }'),
      'did you mean a/b?',
    ],
    ['leading and trailing slashes', withVault('{ mount: /secret/ }'), 'use secret instead'],
    ['upper case', `${HEAD}projects: { Trading: { variables: { a: b } } }`, 'use trading instead'],
  ])('for %s', (_, text, hint) => {
    expect(hintOf(text)).toBe(hint)
  })

  it('for a plaintext secret suggest a reference or { literal } on a key that supports them', () => {
    const reference = 'use a reference instead, for example  '
    expect(hintOf(connection('extra: { api_key: x }'))).toBe(
      `${reference}api_key: { env: A_API_KEY }\nif the value is not a secret, use  api_key: { literal: … }`,
    )
    expect(hintOf(variable('a', '{ b: { password: x } }'))).toBe(
      `${reference}a: { env: A }\nif the value is not a secret, use  a: { literal: … }`,
    )
  })

  it('for a missing variable mention the env file that it can be added to', () => {
    const text = connection('login: { env: A }').replace('projects:', 'env_files: [.env]\nprojects:')
    expect(hintOf(text, { files: { '/hub/.env': '' } })).toBe('set A, or add it to .env')
    expect(hintOf(connection('login: { env: A }'))).toBe(
      'set A, or specify an env file that defines it:  env_files: [.env]',
    )
  })
})

describe('hints for files that are not valid text', () => {
  const hintFor = (text: string, bytes: Buffer) =>
    messagesOf(load(text, { files: { '/hub/f': bytes, '/hub/.env': bytes } }))[0]?.hint
  const latin = Buffer.from('A=\xfc', 'latin1')

  it('show the file reference in the form that is allowed at its position', () => {
    expect(hintFor(secret('{ k: { file: f } }'), latin)).toBe(
      'for a binary file, such as a keytab, use  { file: f, encoding: base64 }\nfor text saved by an old Windows editor, use  { file: f, encoding: windows-1252 }',
    )
    const long = 'for a binary file, such as a keytab, use  { file: { path: f, encoding: base64 } }'
    expect(hintFor(variable('a', '{ file: f }'), latin)).toContain(long)
    expect(hintFor(connection('extra: { x: { file: f } }'), latin)).toContain(long)
  })
})

describe('the position of a message', () => {
  const place = (text: string) => {
    const at = messagesOf(load(text))[0]?.at
    return `${at?.line}:${at?.column}`
  }

  it('is the key for mistakes in keys and ids, and the value for mistakes in values', () => {
    expect(place('a: b: c')).toBe('1:4')
    expect(place(variable('a', 'x\n  a: y'))).toBe('8:7')
    expect(place(connection('owner: me'))).toBe('7:26')
    expect(place(connection('password: me'))).toBe('7:36')
    expect(place(variable('a b'))).toBe('7:7')
    expect(place(project('connections:\n  a: { host: h }'))).toBe('7:7')
  })

  it('is at the anchor for a mistake in an alias', () => {
    expect(place(variable('a', '&x { password: y }\n  b: *x'))).toBe('7:25')
  })

  it('is the line in the env file for a mistake in that file', () => {
    const [message] = messagesOf(load(hub(`${HEAD}env_files: [.env]`), { files: { '/hub/.env': 'A=1\n=x' } }))
    expect(message?.at).toEqual({ file: '/hub/.env', line: 2, column: 1 })
  })
})
